package maintenance_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
)

const poolNodes = 64

// rollPools returns the rolling maintenance of all nodes of a cluster. Each node has a small Pod that selects its pool.
func rollPools(poolOf func(node int) string, addPods func(*testCluster)) *maintenance.Question {
	var s testCluster
	var names []string
	for i := range poolNodes {
		name := fmt.Sprintf("n%02d", i)
		names = append(names, name)
		s.node(name, func(n *v1.Node) { n.Labels["pool"] = poolOf(i) })
		s.pod("on-"+name, "web", name, "10m", func(p *v1.Pod) { p.Spec.NodeSelector = map[string]string{"pool": poolOf(i)} })
	}
	addPods(&s)

	q := s.ask(names...)
	q.Rolling = true
	return q
}

func onePool(int) string { return "a" }

func noPods(*testCluster) {}

// countSimulations returns a plan, and how many times the planner drained each node on average.
func countSimulations(t *testing.T, q *maintenance.Question) (p *maintenance.Plan, simulations float64) {
	t.Helper()
	q.OnProgress = func(drains int) { simulations = float64(drains) / poolNodes }
	p = plan(t, q)
	return p, simulations
}

func TestMake_RollingSkipsHopelessSearch(t *testing.T) {
	q := rollPools(onePool, func(s *testCluster) {
		s.pod("pinned", "pinned", "n63", "3", func(p *v1.Pod) { p.Spec.NodeSelector = map[string]string{v1.LabelHostname: "n63"} })
	})

	p, simulations := countSimulations(t, q)
	if p.Cost.Unplaced != 1 || place(t, p, "pinned").Node != "" {
		t.Errorf("want only the pinned Pod without a node, got the cost %+v", p.Cost)
	}
	if simulations > 3 {
		t.Errorf("the plan took %.1f simulations, want at most 3", simulations)
	}
}

func TestMake_RollingProbesFewSteps(t *testing.T) {
	p, simulations := countSimulations(t, rollPools(onePool, noPods))
	if p.Cost.Unplaced != 0 || len(p.Steps[0].Cordon) != poolNodes-1 || len(p.Steps[1].Cordon) != 1 {
		t.Errorf("want one node open for one step, got the cordons %v and %v, and the cost %+v", p.Steps[0].Cordon, p.Steps[1].Cordon, p.Cost)
	}
	if simulations > 8 {
		t.Errorf("the plan took %.1f simulations, want at most 8", simulations)
	}
}

// The quick probes do not reach the two nodes of pool b, whose second must stay open while the first is drained.
func TestMake_RollingFindsLateShortage(t *testing.T) {
	poolOf := func(node int) string {
		if node == 20 || node == 21 {
			return "b"
		}
		return "a"
	}

	p := plan(t, rollPools(poolOf, noPods))
	if p.Cost.Unplaced != 0 || len(p.Steps[0].Cordon) != 21 || len(p.Steps[21].Cordon) != poolNodes-21 {
		t.Errorf("want the nodes from n21 open until its step, got the cordons %v and %v, and the cost %+v", p.Steps[0].Cordon, p.Steps[21].Cordon, p.Cost)
	}
}

func TestMake_IfRollingIsTheRollingPlan(t *testing.T) {
	q := rollPools(onePool, noPods)
	rolling := plan(t, q)
	q.Rolling = false
	blocked := plan(t, q)

	sameCordons := func(a, b maintenance.Step) bool { return slices.Equal(a.Cordon, b.Cordon) }
	if blocked.Cost.Unplaced != 1 || blocked.IfRolling == nil || !slices.EqualFunc(blocked.IfRolling.Steps, rolling.Steps, sameCordons) {
		t.Errorf("want a blocked plan that has the rolling one, got the cost %+v", blocked.Cost)
	}

	q.Nodes = q.Nodes[1:]
	if rolling.IfRolling != nil || plan(t, q).IfRolling != nil {
		t.Error("a plan that has room comes with a rolling one")
	}
}

// In these crowded clusters, a Pod finds no node with all nodes open, but every Pod finds one with some nodes closed.
func TestMake_RollingSearchesAlthoughAllOpenFails(t *testing.T) {
	for _, seed := range []uint64{588, 1326, 1875} {
		p := plan(t, randomQuestion(rand.New(rand.NewPCG(seed, 7))))
		if p.Given.Unplaced == 0 || p.Cost.Unplaced > 0 {
			t.Errorf("seed %d: %d Pods lack a node without a plan, and %d with it; want some and none", seed, p.Given.Unplaced, p.Cost.Unplaced)
		}
	}
}
