package disruption

import (
	"cmp"
	"fmt"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Budget is a PodDisruptionBudget that blocks or slows the drain.
type Budget struct {
	Budget  string   `json:"budget"`
	Stops   bool     `json:"stops"`  // true if the drain is blocked
	Rounds  int      `json:"rounds"` // rounds of evictions needed, if the drain is only slowed
	Allowed int32    `json:"allowed"`
	Why     string   `json:"why"`
	Pods    []string `json:"pods"`
}

// NewBudget describes a PodDisruptionBudget that delays or blocks evictions.
func NewBudget(h surge.Hold) Budget {
	return Budget{Budget: h.Budget.String(), Stops: h.Stops(), Rounds: h.Rounds(), Allowed: h.Allowed, Why: h.Why, Pods: output.MapSlice(h.Pods, types.NamespacedName.String)}
}

// Cause describes how the budget blocks or slows evictions.
func (b Budget) Cause() output.Cause {
	cause := output.Cause{Severity: output.Blocking, Reason: ReasonBudget, Kind: "PodDisruptionBudget", Names: []string{b.Budget}, Problem: b.effect()}
	if !b.Stops {
		cause.Severity = output.Harmless
	} else {
		cause.Fixes = userFix(cmp.Or(map[string]string{
			surge.Stale:  "wait until the disruption controller has updated it",
			surge.Shared: "change the selectors, so that each Pod has only one budget",
		}[b.Why], "first add a ready replica, or relax the budget"))
	}
	return cause
}

// Describe explains how the budget blocks or slows the eviction of its Pods. The text follows the budget's name.
func (b Budget) Describe() string { return b.effect() + ": " + output.JoinShort(b.Pods) }

func (b Budget) effect() string {
	if !b.Stops {
		return fmt.Sprintf("allows %d of %d evictions at once, so it takes %d rounds", b.Allowed, len(b.Pods), b.Rounds)
	}
	return cmp.Or(map[string]string{
		surge.TooFew: "currently allows no evictions",
		surge.Stale:  "allows no evictions until its status catches up with its spec",
		surge.Shared: "selects the same Pods as another budget, so their eviction always fails",
	}[b.Why], b.Why)
}
