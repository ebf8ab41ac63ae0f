package restart

import (
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
)

// This file adds to an adoption the Pods that other namespaces have yet to move into their classes. Those Pods
// do not occupy the nodes of a class yet, so each adoption would otherwise count on the same free capacity.

// addMovesElsewhere adds a plan for each workload of another namespace that has a Pod outside its class.
func (r *run) addMovesElsewhere() {
	// others is a copy of the Simulator that sees the workloads of the other namespaces.
	others := r.Simulator
	others.Admitted = r.Lookups.OtherNamespaces()

	for _, w := range others.Admitted.Workloads {
		if !w.HasPodOutside() {
			continue
		}

		p := planner{others.Admitted}.planWorkload(w)
		input, err := others.inputOf(p, admit.WithPolicy)
		if err != nil || len(p.replicas) == 0 {
			continue // it has no new Pods to simulate, so the running ones stay where they are
		}

		p.optional = true // the adoption must not rely on the capacity that this workload frees
		r.plans = append(r.plans, p)
		r.inputs = append(r.inputs, input)
	}
}

// findDisplaced returns the workloads that could move alone, but not together with the others. They are
// indexed by the names of the nodes that they may use. If several may use a node, the last one is kept.
// results has one entry for each plan.
func (r *run) findDisplaced(plans []*plan, results []placement.RestartResult) map[string]*admit.Workload {
	byNode := map[string]*admit.Workload{}
	for i, p := range plans {
		if !results[i].Displaced {
			continue
		}

		// The first item stands for the workload. It is a template if the workload has one.
		limit := r.Admitted.LimitOf(p.workload.Items[0])
		for _, node := range r.cluster.Nodes() {
			if limit.Has(node) {
				byNode[node.Name] = p.workload
			}
		}
	}
	return byNode
}

// recordDisplacing marks the workload of p if it moves to nodes that a displaced workload may use. The simulation
// may have placed the Pods of p first, and then only the result of the displaced workload shows the conflict.
func (r *run) recordDisplacing(p *plan, displaced map[string]*admit.Workload) {
	if len(displaced) == 0 || p.trigger == Idle || !p.workload.HasPodOutside() {
		return
	}

	first := p.workload.Items[0]
	limit := r.Admitted.LimitOf(first)
	for _, node := range r.cluster.Nodes() {
		if rival := displaced[node.Name]; rival != nil && limit.Has(node) {
			r.resultOf(first).Displaces = rival
			return
		}
	}
}
