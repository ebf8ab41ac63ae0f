package clusterwide_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

func TestNodeAgent_NeedsClusterWidePermissions(t *testing.T) {
	c := start(t)
	c.createNamespace(t, "guest", "")
	c.createNamespace(t, "confined", "annotations: {affinity.cozystack.io/allowed-classes: spare}")
	for _, line := range []string{
		"kubectl create clusterrole writer --verb=* --resource=daemonsets",
		"kubectl create clusterrole labeller --verb=patch --resource=nodes",
		"kubectl create rolebinding dev -n guest --clusterrole=writer --user=dev --user=device-operator",
		"kubectl create rolebinding dev -n confined --clusterrole=writer --user=dev",
		"kubectl create clusterrolebinding writer --clusterrole=writer --user=network-operator",
		"kubectl create clusterrolebinding labeller --clusterrole=labeller --user=device-operator",
	} {
		c.expect(t, 0, "created", "", line)
	}
	c.await(t, 0, "yes", "", "kubectl auth can-i patch nodes --as=device-operator")
	c.await(t, 1, "reserved", pod("guest", "p", selectsGPU), dryRun)

	const asDev = " --as=dev"
	agent := func(name string) string { return workload("DaemonSet", "guest", name, toleratesAll+hostPath) }
	removeAnnotation := func(name string) string {
		return "kubectl patch -n guest daemonset/" + name + ` -p {"spec":{"template":{"metadata":{"annotations":{"affinity.cozystack.io/node-agent":null}}}}}`
	}
	forged := strings.Replace(workload("DaemonSet", "guest", "forged", "nodeSelector: {pool: spare}"), "template: {metadata: {",
		`template: {metadata: {annotations: {affinity.cozystack.io/injected: '{"classes":["general"],"nodeSelector":{"pool":"spare"}}'}, `, 1)

	t.Run("the agents of an admin and of operators run on every node", func(t *testing.T) {
		for name, user := range map[string]string{"logs": "", "network": " --as=network-operator", "device": " --as=device-operator"} {
			c.expect(t, 0, "^daemonset.apps/"+name+" created", agent(name), create+user)
			c.awaitNodes(t, "guest", name, "general", "gpu", "spare")
		}
		c.expect(t, 0, "^daemonset.apps/logs restarted", "", "kubectl rollout restart -n guest daemonset/logs"+asDev)
		c.expect(t, 0, "it is a node agent", "", "affinityctl why -n guest daemonset/logs")
	})

	t.Run("a team's DaemonSet is an ordinary one", func(t *testing.T) {
		c.expect(t, 0, "it is no node agent", agent("own"), serverSideApply+asDev)
		c.awaitNodes(t, "guest", "own", "general", "spare")
		for _, write := range []string{serverSideApply + asDev, "kubectl replace -f -" + asDev, serverSideApply} {
			c.expect(t, 0, "^generation=1$", agent("own"), write+" -o jsonpath=generation={.metadata.generation}")
		}

		c.await(t, 0, "it is no node agent", workload("DaemonSet", "confined", "own", toleratesAll+"hostNetwork: true"), dryRun+asDev)
		c.expect(t, 0, "created", workload("DaemonSet", "confined", "own", toleratesAll+"hostNetwork: true"), create+asDev)
		c.awaitNodes(t, "confined", "own", "spare")

		c.expect(t, 0, "it is no node agent", workload("DaemonSet", "guest", "render", hostPath+selectsGPU), create+asDev)
		c.await(t, 0, "denied the request.*reserved", "", "kubectl events -n guest --for daemonset/render")
		c.awaitNodes(t, "guest", "render")
		c.expect(t, 1, "ClassReserved", "", "affinityctl why -n guest daemonset/render")
		c.expect(t, 1, "DaemonSet guest/render", "", "affinityctl status")
	})

	t.Run("an admin makes it a node agent", func(t *testing.T) {
		// kubectl's "no change" also compares the status, which the leader patches to retry this denied DaemonSet.
		const printsResult = ` -o jsonpath=generation={.metadata.generation},node-agent=<{.spec.template.metadata.annotations.affinity\.cozystack\.io/node-agent}>`
		c.expect(t, 0, "generation=1,node-agent=<false>$", "", removeAnnotation("render")+printsResult+asDev)
		c.expect(t, 0, "generation=2,node-agent=<>$", "", removeAnnotation("render")+printsResult)
		c.awaitNodes(t, "guest", "render", "gpu")
	})

	t.Run("status and why lead back from the annotation", func(t *testing.T) {
		const note = "DaemonSet guest/own misses the reserved nodes of class gpu.*node-agent=false.*kubectl edit"
		c.await(t, 0, note, "", "affinityctl status -n guest")
		c.expect(t, 0, note, "", "affinityctl why -n guest daemonset/own")

		c.expect(t, 0, "it is no node agent", agent("sensor"), create+asDev)
		c.expect(t, 0, "patched", "", removeAnnotation("sensor"))
		c.awaitNodes(t, "guest", "sensor", "general", "gpu", "spare")

		c.expect(t, 0, "created", "", "kubectl create rolebinding history -n guest --clusterrole=view --user=dev")
		c.await(t, 0, "rolled back", "", "kubectl rollout undo -n guest daemonset/sensor"+asDev)
		c.expect(t, 0, "^<>$", "", "kubectl get -n guest daemonset/sensor -o jsonpath=<{..annotations.affinity\\.cozystack\\.io/node-agent}{..affinity}>")
	})

	t.Run("a team's edit keeps an agent on the reserved nodes", func(t *testing.T) {
		const printsAnnotations = " -o jsonpath=<{.spec.template.metadata.annotations}>"
		c.expect(t, 0, "^<>$", "", "kubectl set image -n guest daemonset/device c=other"+asDev+printsAnnotations)
		c.expect(t, 0, "^<>$", strings.Replace(agent("sensor"), "image: i", "image: other", 1), "kubectl replace -f -"+asDev+printsAnnotations)
		for _, name := range []string{"device", "sensor"} {
			c.await(t, 0, "^other other other$", "", "kubectl get pods -n guest -l app="+name+" -o jsonpath={.items[*].spec.containers[0].image}")
			c.awaitNodes(t, "guest", name, "general", "gpu", "spare")
		}
	})

	t.Run("a restricted namespace in deny mode stays a boundary", func(t *testing.T) {
		c.createNamespace(t, "tenant", "labels: {affinity.cozystack.io/enforce: deny}, annotations: {affinity.cozystack.io/allowed-classes: spare}")
		c.expect(t, 0, "created", "", "kubectl create rolebinding dev -n tenant --clusterrole=writer --user=dev")
		c.expect(t, 0, "created", workload("DaemonSet", "tenant", "logs", hostPath+"nodeSelector: {pool: spare}"), create)
		c.awaitNodes(t, "tenant", "logs", "spare")

		c.await(t, 0, "replaced", workload("DaemonSet", "tenant", "logs", hostPath+selectsGPU), "kubectl replace -f -"+asDev)
		c.await(t, 0, "denied the request", "", "kubectl events -n tenant --for daemonset/logs")
		c.awaitNodes(t, "tenant", "logs")
	})

	t.Run("a forged record removes no selector", func(t *testing.T) {
		c.expect(t, 0, "so they are kept", forged, create+asDev)
		c.awaitNodes(t, "guest", "forged", "spare")
	})

	t.Run("an outage admits only an admin's agent", func(t *testing.T) {
		objects.Must(t, c.ControlPlane.Kill(platform.Server))
		for _, manifest := range []string{agent("new"), strings.ReplaceAll(forged, "forged", "new")} {
			c.expect(t, 1, guardRejects, manifest, dryRun+asDev)
		}
		c.expect(t, 1, guardRejects, agent("own"), "kubectl replace -f -"+asDev)
		c.expect(t, 1, guardRejects, "", removeAnnotation("own")+asDev)

		c.expect(t, 0, "created", workload("DaemonSet", "guest", "plain", ""), dryRun+asDev)
		c.expect(t, 0, "image updated", "", "kubectl set image -n guest daemonset/network c=other"+asDev)
		c.expect(t, 0, "labeled", "", "kubectl label -n guest daemonset/network edited=true"+asDev)
		c.expect(t, 0, "created", agent("new"), create)
		c.awaitNodes(t, "guest", "new", "general", "gpu", "spare")
	})

	t.Run("so does an outage if a value selects deny mode", func(t *testing.T) {
		configurations, err := platform.Rendered(t.Context(), []string{"platformNamespaces.mode=deny"}, "webhook/*")
		objects.Must(t, err)
		objects.Must(t, c.Point(t.Context(), c.URL, configurations...))

		c.await(t, 1, guardRejects, "", "kubectl set image -n guest daemonset/network c=third --dry-run=server"+asDev)
		c.expect(t, 1, guardRejects, agent("another"), dryRun+asDev)
		c.expect(t, 0, "created", agent("another"), dryRun)
		c.expect(t, 0, "created", workload("DaemonSet", "guest", "plain", ""), dryRun+asDev)
	})
}
