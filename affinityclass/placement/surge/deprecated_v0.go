package surge

import (
	"slices"

	"k8s.io/apimachinery/pkg/types"
)

// This file keeps deprecated parts of the surge API working for existing callers.

// Budgets returns how many PodDisruptionBudgets were added.
//
// Deprecated: Count the calls to AddBudget.
func (s *Survey) Budgets() int { return len(s.budgets) }

// Accepts returns, for each Pod that the drain evicts, the nodes that might accept it
// wherever the other Pods are scheduled.
//
// Deprecated: Use [Audit] and Report.Elsewhere, or placement's Overlay.Possible.
func Accepts(q *Question) (map[types.NamespacedName][]string, error) {
	a, err := newAuditor(q)
	if err != nil {
		return nil, err
	}
	accepts := map[types.NamespacedName][]string{}
	for i, pod := range a.report.Leaving {
		others := slices.Delete(slices.Clone(a.requests), i, i+1)
		accepts[pod] = a.drained.Possible(a.requests[i], others)
	}
	return accepts, nil
}
