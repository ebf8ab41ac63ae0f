package clusterwide_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const (
	serverSideApply = "kubectl apply --server-side --force-conflicts -f -"
	guardRejects    = "failed calling webhook .mutate-injected-daemonset"
)

func TestWait_DaemonSetKeepsItsInjection(t *testing.T) {
	for name, values := range map[string][]string{
		"all":      nil,
		"labelKey": {"platformNamespaces.labelKey=team", "platformNamespaces.mode=warn"},
	} {
		t.Run(name, func(t *testing.T) {
			checkDaemonSetGuard(t, start(t, values...))
		})
	}
}

func checkDaemonSetGuard(t *testing.T, c cluster) {
	const (
		own      = "tolerations: [{key: own, operator: Exists}], "
		affinity = "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: Exists}]}]}}}"
		tryApply = serverSideApply + " --dry-run=server"
	)
	classless := func(name, spec string) string { return workload("DaemonSet", "edge", name, spec) }
	inClass := func(name, spec string) string {
		return withMetadata(classless(name, spec), "annotations: {affinity.cozystack.io/class: edge}")
	}
	newImage := strings.NewReplacer("image: i", "image: fixed").Replace
	var (
		gate, plain      = inClass("gate", own), inClass("plain", "")
		selects          = inClass("selects", "nodeSelector: {kubernetes.io/os: linux}")
		network, storage = inClass("network", own+"hostNetwork: true"), inClass("storage", own+hostPath)
		critical         = inClass("critical", own+"priorityClassName: system-node-critical")
		// These two get only the exclusion of the reserved nodes.
		everywhere, withAffinity = classless("everywhere", toleratesAll), classless("affinity", toleratesAll+affinity)
	)

	c.createNamespace(t, "edge", "labels: {team: edge}")
	c.expect(t, 0, "created", `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: edge},
spec: {nodeSelector: {pool: edge}, tolerations: [{key: edge, operator: Exists}]}}`, create)
	c.await(t, 0, "drop the injection of a DaemonSet or a Kueue Job would be rejected", "", "affinityctl status -o json")
	for _, set := range []string{gate, plain, selects, network, storage, critical, everywhere, withAffinity} {
		c.expect(t, 0, "affinity.cozystack.io/injected", set, serverSideApply+" -o jsonpath={.spec.template.metadata.annotations}")
	}
	c.expect(t, 0, "applied", classless("free", own), serverSideApply)

	// While the server is up, the author may drop a toleration or the class.
	c.expect(t, 0, "applied", inClass("gate", ""), tryApply)
	c.expect(t, 0, "applied", classless("gate", own), tryApply)

	objects.Must(t, c.ControlPlane.Kill(platform.Server))
	for _, harmful := range []string{
		gate, newImage(gate), selects, network, storage, newImage(storage), critical, withAffinity, // the apply drops the injection
		inClass("new", own), inClass("new", hostPath), inClass("free", own), strings.Replace(plain, "class: edge", "class: spare", 1), // a new class
		newImage(network), newImage(critical), inClass("new", "hostNetwork: true"), // a node agent is no exception
		strings.Replace(classless("new", hostPath), "template: {metadata: {", "template: {metadata: {annotations: {affinity.cozystack.io/class: edge}, ", 1),
	} {
		c.expect(t, 1, guardRejects, harmful, tryApply)
	}
	c.expect(t, 1, guardRejects, plain, "kubectl replace -f -")

	for _, admitted := range []string{
		newImage(plain), newImage(everywhere), // the apply keeps the injection
		classless("free", ""), classless("new", hostPath),
	} {
		c.expect(t, 0, "applied", admitted, tryApply)
	}
	c.expect(t, 0, "updated", "", "kubectl set image -n edge daemonset/gate c=fixed")
	c.expect(t, 0, "restarted", "", "kubectl rollout restart -n edge daemonset/gate")
	c.expect(t, 0, "patched", "", `kubectl patch -n edge daemonset/network --type=json -p [{"op":"add","path":"/spec/template/spec/tolerations/-","value":{"key":"more"}}]`)
	c.expect(t, 0, "deleted", "", "kubectl delete -n edge daemonset/plain --cascade=foreground --timeout=90s")

	c.expect(t, 0, "labeled", "", "kubectl label namespace edge affinity.cozystack.io/enforce=warn")
	c.await(t, 0, "applied", gate, tryApply)
}
