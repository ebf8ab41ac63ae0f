package audit

import (
	"cmp"

	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Conclusion reports whether a workload is all right, and if not, why. The zero value counts as unknown.
type Conclusion struct {
	Result Result `json:"result"`
	// Reason is that of the deciding verdict or finding. It is empty if the workload runs.
	Reason review.Reason `json:"reason,omitempty"`
	// Severity is the highest among the workload's findings. It is empty if the workload runs.
	Severity Severity `json:"severity,omitempty"`
	// ByPolicy is true if the policy, or the predicted change, is known to be a cause of the Result.
	ByPolicy bool `json:"byPolicy"`
	// Observed is true if Pods are Pending now. Otherwise the Result is a prediction about new Pods.
	Observed bool `json:"observed,omitempty"`
	// Pods counts the existing Pods that find no node, or whose replacements would find none.
	Pods int `json:"-"`
	// Err is the failed read that makes the Result unknown, if that is the cause.
	Err error `json:"-"`
	Advice
}

// Result says what happens to the Pods of a workload.
type Result string

// The results, from worst to best. Only a predicted change has ResultEvicted and ResultMismatched.
const (
	ResultDenied         Result = "Denied"         // new Pods are denied
	ResultPending        Result = "Pending"        // Pods are Pending, or new ones would be
	ResultEvicted        Result = "Evicted"        // running Pods are evicted
	ResultPreempts       Result = "Preempts"       // new Pods would evict others
	ResultMismatched     Result = "Mismatched"     // running Pods no longer match the labels of their nodes
	ResultMayStayPending Result = "MayStayPending" // new Pods find no node now, but that may change
	ResultUnknown        Result = "Unknown"        // nothing shows that new Pods would run
	ResultTolerated      Result = "Tolerated"      // Pods are admitted despite a violation
	ResultForeign        Result = "Foreign"        // Pods run on reserved nodes that they may not use
	ResultOutside        Result = "Outside"        // Pods run outside their class until they restart
	ResultAttention      Result = "NeedsAttention" // another finding, such as an annotation without effect
	ResultRuns           Result = "Runs"           // new Pods would run, and there is no finding
)

// Compare orders conclusions by severity and then by result, the worst first.
func (c Conclusion) Compare(other Conclusion) int {
	return cmp.Or(
		cmp.Compare(other.Severity.rank(), c.Severity.rank()),
		diagnose.Result(c.Result).Compare(diagnose.Result(other.Result)),
	)
}
