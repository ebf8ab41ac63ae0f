package maintenance_test

import (
	"testing"

	v1 "k8s.io/api/core/v1"
)

// A placeholder that tolerated the maintenance taint of a rack could be scheduled on any node of
// that rack.
func TestMake_PlaceholdersDoNotTolerateMaintenanceTaint(t *testing.T) {
	var s testCluster
	marked := func(n *v1.Node) {
		n.Spec.Taints = []v1.Taint{{Key: "rack", Value: "moves", Effect: v1.TaintEffectNoSchedule}, {Key: "pool", Effect: v1.TaintEffectNoSchedule}}
	}
	s.node("n1", marked)
	s.node("n2", marked)
	s.node("n3", func(n *v1.Node) { n.Spec.Taints = []v1.Taint{{Key: "pool", Effect: v1.TaintEffectNoSchedule}} })
	anything := func(p *v1.Pod) { p.Spec.Tolerations = []v1.Toleration{{Operator: v1.TolerationOpExists}} }
	s.pod("a", "a", "n1", "3", anything)
	s.pod("b", "b", "n2", "3", anything)
	reserved := 0
	for _, step := range plan(t, s.ask("n1", "n2")).Steps {
		for _, p := range step.Placeholders {
			reserved++
			if tolerations := p.Pod.Spec.Tolerations; len(tolerations) != 1 || tolerations[0].Key != "pool" {
				t.Errorf("the placeholder for %s tolerates %v", p.For, tolerations)
			}
		}
	}
	if reserved == 0 {
		t.Error("nothing is reserved")
	}
}
