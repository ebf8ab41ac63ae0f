package placement_test

import (
	"strings"
	"testing"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Kubernetes bounds none of these by less, and each is told of each node.
func TestALimitBoundsWhatReasonsRepeat(t *testing.T) {
	const nodes, enough = 100, 300_000
	for length, cut := range map[int]bool{10: false, 250_000: true} {
		word := strings.Repeat("n", length)
		s := cluster(storageClass("late", "any"), claim("data", "", "late", func(c *v1.PersistentVolumeClaim) {
			c.Annotations = map[string]string{"volume.kubernetes.io/selected-node": word}
		}))
		for i := range nodes {
			s.SetNode(node(nodeName(i)))
			s.SetPod(pod(nodeName(i), on(nodeName(i)), hostPort(9100)))
		}
		for what, p := range map[string]*v1.Pod{
			"a selected node": pod("db", mounts("data")),
			"an address":      pod("db", hostPort(9100), func(p *v1.Pod) { p.Spec.Containers[0].Ports[0].HostIP = word }),
		} {
			if got := s.Preview(request(t, p), placement.Options{Limit: enough}); got.Cut != cut {
				t.Errorf("%s of %d bytes: cut short is %t", what, length, got.Cut)
			}
		}
	}
}
