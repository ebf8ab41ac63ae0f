package maintenance_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
)

// order returns the nodes of each step.
func order(p *maintenance.Plan) (steps [][]string) {
	for _, step := range p.Steps {
		steps = append(steps, step.Nodes)
	}
	return steps
}

func place(t *testing.T, p *maintenance.Plan, pod string) maintenance.Place {
	t.Helper()
	for _, step := range p.Steps {
		if at := slices.IndexFunc(step.Places, func(place maintenance.Place) bool { return place.Object.Name == pod }); at >= 0 {
			return step.Places[at]
		}
	}
	t.Fatalf("the plan has no place for %s", pod)
	return maintenance.Place{}
}

// The other nodes have room only for the Pods of "small". Once it is back, the Pods of "large" fit
// there.
func TestMake_SmallestNodeFirst(t *testing.T) {
	var s testCluster
	for _, name := range []string{"large", "small", "rest"} {
		s.node(name)
	}
	s.pod("a", "a", "large", "3")
	s.pod("b", "b", "small", "1")
	s.pod("c", "c", "rest", "2")
	p := plan(t, s.ask("large", "small"))
	if diff := cmp.Diff([][]string{{"small"}, {"large"}}, order(p)); diff != "" {
		t.Errorf("order (-want +got):\n%s", diff)
	}
	if a := place(t, p, "a"); a.Node != "small" || !a.Sure {
		t.Errorf("a: %+v", a)
	}
	if diff := cmp.Diff([]string{"small", "large"}, p.Steps[0].Cordon); diff != "" || len(p.Steps[1].Cordon) > 0 {
		t.Errorf("cordoned first, and then %v (-want +got):\n%s", p.Steps[1].Cordon, diff)
	}
	if p.Cost.Moves != 2 || p.Cost.Unplaced != 0 || p.Given.Twice != 1 {
		t.Errorf("the plan costs %+v, the order given %+v", p.Cost, p.Given)
	}
}

// In the user's order, the first node's Pods would go to the other nodes of the plan, which have
// the most room, and move again with each drain.
func TestMake_NoPodMovesTwice(t *testing.T) {
	var s testCluster
	for _, name := range []string{"a", "b", "c", "rest"} {
		s.node(name)
	}
	s.pod("web", "web", "a", "1")
	s.pod("busy", "busy", "rest", "2")
	p := plan(t, s.ask("a", "b", "c"))
	if p.Cost.Moves != 1 || p.Cost.Twice != 0 || p.Given.Moves < 2 || p.Given.Twice != 1 {
		t.Errorf("the plan costs %+v, the order given %+v", p.Cost, p.Given)
	}
}

func TestMake_ParallelNodesAvoidSharedBudgets(t *testing.T) {
	var s testCluster
	for _, name := range []string{"a", "b", "c", "d", "rest"} {
		s.node(name)
	}
	for pod, node := range map[string]string{"db-0": "a", "db-1": "b", "mq-0": "c", "mq-1": "d"} {
		s.pod(pod, pod[:2], node, "100m")
	}
	s.budget("db", 1)
	s.budget("mq", 1)
	q := s.ask("a", "b", "c", "d")
	q.Parallel = 2
	p := plan(t, q)
	if diff := cmp.Diff([][]string{{"a", "c"}, {"b", "d"}}, order(p)); diff != "" || p.Cost.Rounds != 2 || p.Given.Rounds != 4 {
		t.Errorf("%d rounds, %d in the order given; order (-want +got):\n%s", p.Cost.Rounds, p.Given.Rounds, diff)
	}
}

// Every node of the class is in the plan, so the Pods fit only if one node stays open until its own
// step.
func TestMake_RollingOpensFewestNodes(t *testing.T) {
	var s testCluster
	inClass := func(p *v1.Pod) { p.Spec.NodeSelector = map[string]string{"class": "x"} }
	for _, name := range []string{"a", "b", "c"} {
		s.node(name, func(n *v1.Node) { n.Labels["class"] = "x" })
		s.pod("on-"+name, "on", name, "1", inClass)
	}
	s.node("rest")
	q := s.ask("a", "b", "c")
	if p := plan(t, q); p.Cost.Unplaced != 1 || p.Cost.Twice != 0 {
		t.Errorf("with all out the plan costs %+v", p.Cost)
	}
	q.Rolling = true
	p := plan(t, q)
	if p.Cost.Unplaced != 0 || p.Cost.Twice != 1 || p.Cost.Moves != 4 {
		t.Errorf("rolling the plan costs %+v", p.Cost)
	}
	if diff := cmp.Diff([][]string{{"a", "b"}, {"c"}, nil}, [][]string{p.Steps[0].Cordon, p.Steps[1].Cordon, p.Steps[2].Cordon}); diff != "" {
		t.Errorf("cordoned by step (-want +got):\n%s", diff)
	}
}

func TestMake_ReportsBlockers(t *testing.T) {
	var s testCluster
	s.node("a")
	s.node("rest")
	s.pod("pinned", "pinned", "a", "1", func(p *v1.Pod) { p.Spec.NodeSelector = map[string]string{v1.LabelHostname: "a"} })
	s.pod("returns", "returns", "a", "1", func(p *v1.Pod) { p.Spec.Tolerations = []v1.Toleration{{Operator: v1.TolerationOpExists}} })
	s.pod("alone", "alone", "a", "1", func(p *v1.Pod) { p.OwnerReferences = nil })
	s.pod("held", "held", "a", "100m")
	s.pod("agent", "agent", "a", "1", func(p *v1.Pod) { p.OwnerReferences[0].Kind = "DaemonSet" })
	s.budget("held", 0)
	p := plan(t, s.ask("a"))
	if pinned := place(t, p, "pinned"); pinned.Node != "" || len(pinned.Hosts) > 0 || pinned.Preview.Aggregate() == "" {
		t.Errorf("pinned: %+v", pinned)
	}
	if !place(t, p, "returns").Returns || !place(t, p, "alone").Unmanaged || len(p.Steps[0].Places) != 4 {
		t.Errorf("places: %+v", p.Steps[0].Places)
	}
	if holds := p.Steps[0].Holds; len(holds) != 1 || !holds[0].Stops() {
		t.Errorf("budgets: %+v", holds)
	}
}

// A cordoned node accepts Pods again after its step if the user names its taint, and Make restores the snapshot.
func TestMake_CordonedNodeReturns(t *testing.T) {
	var s testCluster
	cordoned := func(n *v1.Node) {
		n.Spec.Unschedulable = true
		n.Spec.Taints = []v1.Taint{{Key: v1.TaintNodeUnschedulable, Effect: v1.TaintEffectNoSchedule}, {Key: "window", Value: "tonight", Effect: v1.TaintEffectNoSchedule}}
	}
	s.node("a", cordoned)
	s.node("b", cordoned)
	s.pod("web", "web", "b", "1")
	q := s.ask("a", "b")
	if web := place(t, plan(t, q), "web"); web.Node != "" {
		t.Errorf("web goes to %q, although nothing removes its taint", web.Node)
	}

	q.Placeholder.Maintenance = []string{"window"}
	p := plan(t, q)
	if web := place(t, p, "web"); web.Node != "a" || len(p.Steps[0].Cordon) > 0 {
		t.Errorf("web goes to %q, and %v are to be cordoned", web.Node, p.Steps[0].Cordon)
	}
	if again := plan(t, q); !cmp.Equal(again.Cost, p.Cost) {
		t.Errorf("the second plan costs %+v, the first %+v", again.Cost, p.Cost)
	}
}

func TestMake_RollingUsesNoNodeThatIsStillClosed(t *testing.T) {
	for name, closed := range map[string]func(*v1.Node){
		"cordon":            func(n *v1.Node) { n.Spec.Unschedulable = true },
		"maintenance taint": func(n *v1.Node) { n.Spec.Taints = []v1.Taint{{Key: "window", Effect: v1.TaintEffectNoSchedule}} },
		"transient taint": func(n *v1.Node) {
			n.Spec.Taints = []v1.Taint{{Key: v1.TaintNodeDiskPressure, Effect: v1.TaintEffectNoSchedule}}
		},
	} {
		var s testCluster
		s.node("a", closed)
		s.node("b", closed)
		s.pod("first", "first", "a", "1")
		s.pod("second", "second", "b", "2")
		q := s.ask("a", "b")
		q.Rolling = true
		q.Placeholder.Maintenance = []string{"window"}

		if first := place(t, plan(t, q), "first"); first.Node != "" {
			t.Errorf("%s: the first Pod goes to %s before that node is maintained", name, first.Node)
		}
	}
}

// The unschedulable taint is removed shortly after the node is uncordoned.
func TestMake_IgnoresLingeringCordonTaint(t *testing.T) {
	var s testCluster
	s.node("a")
	s.node("back", func(n *v1.Node) {
		n.Spec.Taints = []v1.Taint{{Key: v1.TaintNodeUnschedulable, Effect: v1.TaintEffectNoSchedule}}
	})
	s.pod("web", "web", "a", "1")
	if web := place(t, plan(t, s.ask("a")), "web"); web.Node != "back" {
		t.Errorf("web goes to %q", web.Node)
	}
}

func TestMake_ExistingPlaceholdersFreeCapacity(t *testing.T) {
	var s testCluster
	s.node("a")
	s.node("rest")
	s.pod("web", "web", "a", "3")
	s.pod("surge-a", "", "rest", "3", func(p *v1.Pod) { p.OwnerReferences, p.Namespace = nil, metav1.NamespaceDefault })
	q := s.ask("a")
	q.ExistingPlaceholders = map[types.NamespacedName]string{{Namespace: "default", Name: "surge-a"}: "rest"}
	p := plan(t, q)
	if web := place(t, p, "web"); web.Node != "rest" || p.Steps[0].Placeholders[0].ExistingNode != "rest" {
		t.Errorf("web goes to %q, placeholders %+v", web.Node, p.Steps[0].Placeholders)
	}
}

// A pending Pod may take the capacity first.
func TestMake_PendingPodsMayTakeCapacity(t *testing.T) {
	var s testCluster
	s.node("a")
	s.node("rest")
	s.pod("web", "web", "a", "3")
	if web := place(t, plan(t, s.ask("a")), "web"); !web.Sure {
		t.Errorf("with nobody else: %+v", web)
	}
	s.pod("waits", "waits", "", "2")
	if web := place(t, plan(t, s.ask("a")), "web"); web.Sure || web.Node != "rest" {
		t.Errorf("beside one that waits: %+v", web)
	}
}

// Machines are placed together with the Pods, and one that fits nowhere is reported.
func TestMake_MovesMachines(t *testing.T) {
	var s testCluster
	ready := func(n *v1.Node) {
		n.Status.Conditions = []v1.NodeCondition{{Type: v1.NodeReady, Status: v1.ConditionTrue}}
	}
	s.node("a", ready)
	s.node("rest", ready)
	s.pod("web", "web", "a", "1")
	q := s.ask("a")
	machine(t, q, "small", "a", "2")
	machine(t, q, "large", "a", "4")
	p := plan(t, q)
	if small, large := place(t, p, "small"), place(t, p, "large"); small.Node != "rest" || !small.Machine || large.Node != "" {
		t.Errorf("small goes to %q, large to %q", small.Node, large.Node)
	}
	if p.Cost.Moves != 3 || p.Cost.Unplaced != 1 {
		t.Errorf("the plan costs %+v", p.Cost)
	}
}
