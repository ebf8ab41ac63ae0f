package clusterwide_test

import (
	"fmt"
	"strings"
	"testing"
)

// checkOwners checks the classes of workloads that have an owner. platformNamespaces.all must inject. The test
// stands in for the operators.
func (c cluster) checkOwners(t *testing.T) {
	const (
		annotate = "kubectl annotate --overwrite -n owners %s affinity.cozystack.io/class%s"
		restart  = "kubectl rollout restart -n owners "
	)
	c.createNamespace(t, "owners", "")
	listed := c.createOwner(t, "beat.k8s.elastic.co", "Beat")
	unlisted := c.createOwner(t, "example.org", "Site")

	for name, owner := range map[string]string{"listed": listed, "unlisted": unlisted} {
		t.Run("the next Pod follows a Deployment whose owner is "+name, func(t *testing.T) {
			c.expect(t, 0, "created", ownedWorkload("Deployment", name, owner, ""), create)
			c.awaitNodes(t, "owners", name, "general")

			// The owners are cached now. No Pod is created twice, so the first one must get the change.
			for _, step := range []struct{ change, node string }{{"=spare", "spare"}, {"-", "general"}} {
				c.expect(t, 0, "annotated", "", fmt.Sprintf(annotate, "deployment/"+name, step.change))
				c.expect(t, 0, "updated", "", "kubectl set env -n owners deployment/"+name+" STEP="+step.node)
				c.awaitNodes(t, "owners", name, step.node)
			}
			c.expect(t, 0, "deleted", "", "kubectl delete -n owners deployment/"+name)
		})
	}

	t.Run("an operator's DaemonSet", func(t *testing.T) {
		manifest := ownedWorkload("DaemonSet", "agent", listed, "nodeSelector: {kubernetes.io/os: linux}")
		c.expect(t, 0, "annotated", "", fmt.Sprintf(annotate, "beat/top", "=spare"))
		c.expect(t, 0, "created", manifest, create+" --field-manager=operator")
		c.awaitNodes(t, "owners", "agent", "spare")
		c.expect(t, 0, "rolled out", "", "kubectl rollout status -n owners daemonset/agent")

		// The operator restores its own template. A new generation would replace the Pods, and a new resource version
		// for each write would trigger the operator without end.
		for _, write := range []string{
			"replace -f -",
			`patch -n owners daemonset/agent -p {"spec":{"template":{"spec":{"nodeSelector":{"pool":null}}}}}`,
			"apply --server-side --force-conflicts -f -",
		} {
			command := "kubectl " + write + " --field-manager=operator -o jsonpath={.metadata.generation}/{.metadata.resourceVersion}"
			c.expect(t, 0, `^1/\d+$`, manifest, command)
			_, settled := c.run(t, manifest, command)
			c.expect(t, 0, "^"+settled+"$", manifest, command)
		}

		c.expect(t, 0, "annotated", "", fmt.Sprintf(annotate, "beat/top", "=general"))
		c.expect(t, 0, "restarted", "", restart+"daemonset/agent")
		c.awaitNodes(t, "owners", "agent", "general")
		c.expect(t, 0, "deleted", "", "kubectl delete -n owners daemonset/agent")
	})

	t.Run("a DaemonSet of an unlisted owner loses a removed class", func(t *testing.T) {
		c.expect(t, 0, "created", ownedWorkload("DaemonSet", "logs", unlisted+", annotations: {affinity.cozystack.io/class: spare}", ""), create)
		c.awaitNodes(t, "owners", "logs", "spare")

		// The class of the Site arrives, because the DaemonSet has a copy.
		c.annotateUnreadable(t, "owners", "site/top", "spare")
		c.await(t, 0, "Note: the server may not read .*Site.example.org", "", "affinityctl status")

		c.expect(t, 0, "annotated", "", fmt.Sprintf(annotate, "site/top daemonset/logs", "-"))
		c.awaitNodes(t, "owners", "logs", "general", "spare")
		c.expect(t, 0, "deleted", "", "kubectl delete -n owners daemonset/logs")
		c.awaitNodes(t, "owners", "logs")
	})
}

// createOwner defines a kind that has no controller, and creates the object "top". It returns the metadata that
// refers to that owner.
func (c cluster) createOwner(t *testing.T, group, kind string) string {
	t.Helper()
	plural := strings.ToLower(kind) + "s"
	c.expect(t, 0, "created", strings.NewReplacer("example.com", group, "Stream", kind, "streams", plural).Replace(unlistedOperator), create)
	c.await(t, 0, "created", fmt.Sprintf("{apiVersion: %s/v1, kind: %s, metadata: {namespace: owners, name: top}}", group, kind), create)
	_, uid := c.run(t, "", "kubectl get -n owners "+plural+" top -o jsonpath={.metadata.uid}")
	return fmt.Sprintf("ownerReferences: [{apiVersion: %s/v1, kind: %s, name: top, uid: %q, controller: true}]", group, kind, uid)
}

func ownedWorkload(kind, name, metadata, spec string) string {
	return strings.Replace(workload(kind, "owners", name, spec), "metadata: {", "metadata: {"+metadata+", ", 1)
}
