package clusterwide_test

import (
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

func TestPools_SharedTaintAndSelfService(t *testing.T) {
	c := start(t)
	open := node("open", "gpu")
	open.Labels = map[string]string{"model": "small"}
	objects.Must(t, c.ControlPlane.AddNodes(t.Context(), []controlplane.NodeSpec{open}))
	c.expect(t, 0, "patched", "", `kubectl patch affinityclass gpu --type=merge -p {"spec":{"exclusive":{"namespaces":["preview-*"]}}}`)

	t.Run("a default at creation needs the grant", func(t *testing.T) {
		for _, name := range []string{"preview-1", "other"} {
			c.expect(t, 0, "created", namespace(name, "annotations: {affinity.cozystack.io/default-class: gpu}"), create+" --as=developer")
		}
		c.await(t, 0, "pool=<gpu>", pod("preview-1", "p", ""), selector)
		c.await(t, 1, "denied the request.*reserved for other", pod("other", "p", ""), dryRun)
		c.expect(t, 1, "reserved for other", pod("other", "p", toleratesGPU+"nodeSelector: {pool: gpu}"), dryRun)
		c.expect(t, 1, "permission to create AffinityClasses", "", "kubectl annotate namespace other affinity.cozystack.io/default-class- --as=developer")
	})
	t.Run("classes shows who is on the pool", func(t *testing.T) {
		c.expect(t, 0, "created", pod("preview-1", "train", ""), create)
		c.expect(t, 0, "created", pod("kube-system", "debug", "nodeName: gpu"), create)
		c.await(t, 0, "REQUESTS kube-system 1 none preview-1 1 none$", "", "affinityctl classes gpu")
		c.expect(t, 1, "Pods on its nodes: unknown", "", "affinityctl classes gpu -A --as=developer")
	})
	t.Run("a gated Pod takes the open pool", func(t *testing.T) {
		c.createNamespace(t, "queue", "")
		c.await(t, 0, "pool=<general>", pod("queue", "p", ""), selector)
		c.expect(t, 0, "created", pod("queue", "job", "schedulingGates: [{name: queue}]"), create)
		c.expect(t, 0, "^pod/job patched$", "", `kubectl patch -n queue pod job --type=json -p [{"op":"add","path":"/spec/nodeSelector","value":{"model":"small"}},`+
			`{"op":"add","path":"/spec/tolerations/-","value":{"key":"gpu","operator":"Exists"}},{"op":"remove","path":"/spec/schedulingGates"}]`)
		c.await(t, 0, "^open$", "", "kubectl get -n queue pod job -o jsonpath={.spec.nodeName}")
	})
}
