package scan

import (
	"cmp"

	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Conclusion reports whether a workload is all right, and if not, why. The zero value counts as unknown.
type Conclusion struct {
	Result diagnose.Result `json:"result"`
	// Reason is that of the deciding verdict or finding. It is empty if the workload runs.
	Reason review.Reason `json:"reason,omitempty"`
	// Severity is the highest among the workload's findings. It is empty if the workload runs.
	Severity diagnose.Severity `json:"severity,omitempty"`
	// ByPolicy is true if the policy, or the predicted change, is known to be a cause of the Result.
	ByPolicy bool `json:"byPolicy"`
	// Observed is true if Pods are Pending now. Otherwise the Result is a prediction about new Pods.
	Observed bool `json:"observed,omitempty"`
	// Finished is true for a Job that has no finding because it creates no more Pods. Its Result is Runs.
	Finished bool `json:"finished,omitempty"`
	// Pods counts the existing Pods that find no node, or whose replacements would find none.
	Pods int `json:"-"`
	// Err is the failed read that makes the Result unknown, if that is the cause.
	Err error `json:"-"`
	advise.Advice
}

// Compare orders conclusions by severity and then by result, the worst first.
func (c Conclusion) Compare(other Conclusion) int {
	return cmp.Or(
		diagnose.CompareSeverities(c.Severity, other.Severity),
		diagnose.CompareResults(c.Result, other.Result),
	)
}
