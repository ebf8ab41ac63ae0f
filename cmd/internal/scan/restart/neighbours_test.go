package restart

import (
	"slices"
	"testing"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// A leader is the plan of a workload that another workload selects with required Pod affinity.
func TestSelectRelated_SeparateLeaderDoesNotEndSearch(t *testing.T) {
	newPlan := func(namespace, name string, leaders ...*plan) *plan {
		object := inventory.Object{Namespace: namespace, Name: name}
		return &plan{workload: &admit.Workload{Object: object}, trigger: Moves, leaders: leaders}
	}
	db := newPlan("data", "db")
	backup := newPlan("data", "backup") // related only through the quotas that it shares with db
	debug := newPlan("tools", "debug")  // simulated separately, so it is no candidate
	web := newPlan("shop", "web", db, debug)

	cluster := &inventory.Cluster{Scenario: inventory.Scenario{Namespaces: []string{"shop"}}}
	r := &run{cluster: cluster, nodes: newNodeSets(&admit.Admission{})}

	var got []string
	for _, p := range r.selectRelated([]*plan{web, db, backup}) {
		got = append(got, p.workload.Object.Name)
	}
	if want := []string{"web", "db", "backup"}; !slices.Equal(got, want) {
		t.Errorf("selected %v, want %v", got, want)
	}
}
