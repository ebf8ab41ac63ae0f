package clusterwide_test

import (
	"testing"
)

// Package decide tests each row of the rule. This test checks that an installation without values applies it, and
// that every tool reports the same result.
func TestStandardMode_NamedClassIsBinding(t *testing.T) {
	c := start(t)
	c.createNamespace(t, "team", "")
	c.await(t, 0, "^standard$", "", "kubectl get namespaceaffinity namespace -n team -o jsonpath={.status.mode}")

	for name, tt := range map[string]struct{ class, spec, reason string }{
		"misspelled":   {"sprae", "", "ClassNotFound"},
		"contradicted": {"spare", "nodeSelector: {pool: general}", "ContractBroken"},
		"reserved":     {"gpu", "", "ClassReserved"},
	} {
		t.Run(name, func(t *testing.T) {
			manifest := namingClass(tt.class, workload("Deployment", "team", name, tt.spec))
			for _, command := range []string{"affinityctl impact -f -", "affinityctl why -f -", c.checkCommand(t, "--platform-all=standard --platform-inject -o json")} {
				c.expect(t, 1, tt.reason, manifest, command)
			}
			c.expect(t, 1, "denied the request", namingClass(tt.class, pod("team", "p", tt.spec)), dryRun)

			c.expect(t, 0, "its Pods will be denied", manifest, create)
			c.await(t, 0, name+".*denied the request", "", "kubectl get events -n team --field-selector reason=FailedCreate")
			c.awaitNodes(t, "team", name)
			c.expect(t, 1, "denied.*"+tt.reason, "", "affinityctl why -n team deployment/"+name)
			c.expect(t, 1, tt.reason, "", "affinityctl status -n team")

			c.expect(t, 0, "replaced", namingClass("spare", workload("Deployment", "team", name, "hostname: fixed")), "kubectl replace -f -")
			c.awaitNodes(t, "team", name, "spare")
		})
	}

	t.Run("running Pods outlast a wrong class", func(t *testing.T) {
		c.expect(t, 0, "will be denied", "", "kubectl annotate --overwrite -n team deployment/misspelled affinity.cozystack.io/class=sprae")
		c.expect(t, 0, "restarted", "", "kubectl rollout restart -n team deployment/misspelled")
		c.await(t, 0, "FailedCreate", "", "kubectl get -n team deployment/misspelled -o jsonpath={.status.conditions}")
		c.awaitNodes(t, "team", "misspelled", "spare")
	})

	t.Run("the cluster's default blocks nothing", func(t *testing.T) {
		for _, spec := range []string{"nodeSelector: {pool: spare}", "nodeName: spare", "schedulerName: other"} {
			c.expect(t, 0, "created", pod("team", "p", spec), dryRun)
		}
	})

	t.Run("a Namespace's default spares what is made for one node", func(t *testing.T) {
		c.createNamespace(t, "defaulted", "annotations: {affinity.cozystack.io/default-class: general}")
		c.await(t, 1, "conflicts with default class", pod("defaulted", "p", "nodeSelector: {pool: spare}"), dryRun)

		c.expect(t, 0, "Creating debugging pod", "", "kubectl debug node/spare -n defaulted --image=i --attach=false --profile=general")
		c.expect(t, 0, "created", workload("DaemonSet", "defaulted", "cache", "nodeSelector: {pool: spare}"), create)
		c.awaitNodes(t, "defaulted", "cache", "spare")
		c.expect(t, 0, "created", namingClass("sprae", workload("DaemonSet", "defaulted", "agent", hostPath+"nodeSelector: {pool: spare}")), create)
		c.awaitNodes(t, "defaulted", "agent", "spare")
	})

	t.Run("the allowed classes hold", func(t *testing.T) {
		c.createNamespace(t, "restricted", "annotations: {affinity.cozystack.io/allowed-classes: general}")
		c.await(t, 1, "denied the request", namingClass("spare", pod("restricted", "p", "")), dryRun)
		c.expect(t, 1, "denied the request", pod("restricted", "p", "nodeName: spare"), dryRun)
		c.expect(t, 0, "pool=<general>", pod("restricted", "p", ""), selector)
	})

	t.Run("a user of one namespace sees the same mode", func(t *testing.T) {
		c.expect(t, 0, "created", "", "kubectl create rolebinding developer -n defaulted --clusterrole=edit --user=developer")
		helper := pod("defaulted", "p", "nodeSelector: {pool: spare}")
		c.await(t, 1, "would be denied", helper, "affinityctl why -f - --as=developer")
		c.expect(t, 0, "standard", "", "affinityctl namespaces -n defaulted --as=developer")
	})

	t.Run("a label is lenient at once", func(t *testing.T) {
		for _, mode := range []string{"warn", "audit"} {
			c.expect(t, 0, "labeled", "", "kubectl label --overwrite namespace team affinity.cozystack.io/enforce="+mode)
			c.expect(t, 0, "created", namingClass("sprae", pod("team", "p", "")), dryRun)
		}
	})
}
