package audit

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/webhook/audit/internal/nodelimit"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file adds to an adoption the Pods that other namespaces have yet to move into their classes. Those Pods
// do not occupy the nodes of a class yet, so each adoption would otherwise count on the same free capacity.

// planMovesElsewhere returns the restarts that would move running Pods into their classes, in the governed
// namespaces that the Scanner holds and does not report on.
func (s *scan) planMovesElsewhere(ctx context.Context) (plans []*restartPlan, restarts []placement.Restart) {
	subjects := slices.DeleteFunc(slices.Clone(s.scanner.subjects), func(each *subject) bool {
		return s.scanner.isListed(each.object.Namespace) || !s.evaluator.isGoverned(each.object.Namespace, false)
	})
	inOwnModes := *s.evaluator
	inOwnModes.options.Mode = ""
	others := s.scanner.newScan(&inOwnModes)
	others.unlisted = true
	if others.buildWorkloads(ctx, subjects) != nil {
		return nil, nil // the context has ended, which fails the scan
	}
	for _, record := range others.Workloads {
		if !record.hasPodOutside() {
			continue
		}
		plan := others.planWorkload(record)
		restart, err := others.restartOf(ctx, plan, withPolicy)
		if err != nil || len(plan.replicas) == 0 {
			continue // it gets no new Pods, so the running ones stay where they are
		}
		plan.optional = true // the adoption must not rely on the room that it leaves
		plans, restarts = append(plans, plan), append(restarts, restart)
	}
	return plans, restarts
}

// hasPodOutside reports whether a Pod that is not exempt runs on a node outside its class.
func (r *WorkloadRecord) hasPodOutside() bool {
	return slices.ContainsFunc(r.Standings, func(st *Standing) bool { return st.Outside && st.Reason != review.Exempt })
}

// findDisplaced returns the workloads that could move alone, but not together with the others. They are
// indexed by the names of the nodes that they may use, with one workload for each node.
func (s *scan) findDisplaced(plans []*restartPlan, results []placement.RestartResult) map[string]Object {
	byNode := map[string]Object{}
	for i, plan := range plans {
		if !results[i].Displaced {
			continue
		}
		limit := s.limitOfWorkload(plan.record)
		for _, node := range s.evaluator.nodes() {
			if limit.Has(node) {
				byNode[node.Name] = plan.record.Object
			}
		}
	}
	return byNode
}

// addDisplacing reports a workload that moves to the nodes of a displaced one. Its own result does not show the
// conflict if it gets its room first.
func (s *scan) addDisplacing(plan *restartPlan, displaced map[string]Object) {
	if len(displaced) == 0 || plan.idle || !plan.record.hasPodOutside() {
		return
	}
	limit, nodes := s.limitOfWorkload(plan.record), s.evaluator.nodes()
	at := slices.IndexFunc(nodes, func(node *corev1.Node) bool {
		_, needed := displaced[node.Name]
		return needed && limit.Has(node)
	})
	if at < 0 {
		return
	}
	rival := displaced[nodes[at].Name]
	problem := fmt.Sprintf("%s may have no room both for it and for %s %s/%s, which has yet to move there", limit, rival.Kind, rival.Namespace, rival.Name)
	advice := advise(problem, fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: "add capacity to the class"})
	first := plan.record.Standings[0]
	s.diagnosis.add(groupOf(first.Object.Namespace, &first.evaluation.verdict), MayStayPending, advice, first.Object).Severity = SeverityProblem
}

// limitOfWorkload returns the nodes that the template of a workload, or else its first Pod, may use.
func (s *scan) limitOfWorkload(record *WorkloadRecord) nodelimit.Limit {
	return s.diagnosis.limitOf(record.Object.Namespace, &record.Standings[0].evaluation.verdict)
}
