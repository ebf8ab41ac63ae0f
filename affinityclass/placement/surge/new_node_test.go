package surge_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

func selects(key, value string) func(*v1.Pod) {
	return func(p *v1.Pod) { p.Spec.NodeSelector = map[string]string{key: value} }
}

func TestAudit_NewNode(t *testing.T) {
	cordoned := func(n *v1.Node) {
		n.Spec.Unschedulable = true
		n.Spec.Taints = append(n.Spec.Taints, v1.Taint{Key: v1.TaintNodeUnschedulable, Effect: v1.TaintEffectNoSchedule})
	}
	for _, tt := range []struct {
		name    string
		objects []any
		want    map[string]string // the stage that rejects each Pod
	}{
		{"accepts a Pod that has no room on the existing nodes", []any{node("n1", cordoned), node("n2", has(cpu, "1")), pod("a", on("n1"), asks(cpu, "3"))}, nil},
		{"rejects a Pod that selects the drained node's hostname", []any{node("n1"), node("n2"), pod("a", on("n1"), selects(host, "n1")), pod("b", on("n1"))},
			map[string]string{"a": "node_selector"}},
		{"accepts a Pod that selects the drained node's zone", []any{node("n1", label(zoneKey, "a")), node("n2", label(zoneKey, "b")), pod("a", on("n1"), selects(zoneKey, "a"))}, nil},
		{"accepts a Pod whose zone has the same name as the node", []any{node("n1", label(zoneKey, "n1")), pod("a", on("n1"), selects(zoneKey, "n1"))}, nil},
		{"keeps a taint that only the drained node has", []any{node("n1", taint("pool", "db")), node("n2"), pod("a", on("n1"))}, map[string]string{"a": "taints"}},
		{"rejects a Pod that does not tolerate the node's taint", []any{node("n1", taint("pool", "db")), node("n2", taint("pool", "db")), pod("a", on("n1"))}, map[string]string{"a": "taints"}},
		{"has only the room that DaemonSet and static Pods leave", []any{node("n1"),
			pod("d", on("n1"), daemon, asks(cpu, "1")), pod("s", on("n1"), mirrored, asks(cpu, "1")), pod("a", on("n1"), asks(cpu, "2")), pod("b", on("n1"), asks(cpu, "1"))},
			map[string]string{"b": "resources"}},
		{"rejects a Pod whose volume is local to the drained node", []any{node("n1", label("linbit.com/hostname", "n1")), pod("a", on("n1"), claims), volume(term("linbit.com/hostname=n1")), data()},
			map[string]string{"a": "volume_binding"}},
		{"rejects a Pod that anti-affinity excludes from the zone", []any{node("n1", label(zoneKey, "a")), node("n2", label(zoneKey, "a")),
			pod("web", on("n2")), pod("a", on("n1"), apart("web", zoneKey))}, map[string]string{"a": "pod_anti_affinity"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			q := question(tt.objects...)
			before := q.Snapshot.NodeNames()
			r := runAudit(t, q)
			var got map[string]string
			for _, refused := range r.New.Refused {
				if got == nil {
					got = map[string]string{}
				}
				got[refused.Pod.Name] = refused.Reason.Stage
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("refused (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(before, q.Snapshot.NodeNames()); diff != "" {
				t.Errorf("the snapshot changed (-before +after):\n%s", diff)
			}
			if diff := cmp.Diff(refusals(r), refusals(runAudit(t, q))); diff != "" {
				t.Errorf("asked again (-first +second):\n%s", diff)
			}
		})
	}
}

// Another instance type in the same pool may be large enough.
func TestAudit_OtherInstanceTypes(t *testing.T) {
	of := func(pool, kind string) func(*v1.Node) {
		return func(n *v1.Node) { n.Labels[surge.PoolLabel], n.Labels[v1.LabelInstanceTypeStable] = pool, kind }
	}
	busy := func(name string) *v1.Pod { return pod("busy-"+name, on(name), asks(cpu, "14")) }
	r := runAudit(t, question(node("n1", of("general", "small")), node("n2", of("general", "large"), has(cpu, "16")), node("n3", of("other", "huge"), has(cpu, "16")),
		busy("n2"), busy("n3"), pod("a", on("n1"), asks(cpu, "3")), pod("b", on("n1"), asks(cpu, "3"))))
	if len(r.New.Refused) != 1 || len(r.Types) != 1 || r.Types[0].Type != "large" || r.Types[0].Like != "n2" || len(r.Types[0].Refused) != 0 {
		t.Errorf("a new node refuses %v, of other types %+v", r.New.Refused, r.Types)
	}
	if stranded := r.Stranded(); len(stranded) > 0 {
		t.Errorf("stranded: %v", stranded)
	}
}
