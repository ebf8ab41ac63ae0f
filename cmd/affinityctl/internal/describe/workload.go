package describe

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/webhook/review"
)

// VerdictOrder lists the verdicts from best to worst.
var VerdictOrder = []review.Kind{review.NotGoverned, review.Allowed, review.Warned, review.Denied, review.Unknown}

// WorseVerdict returns the worse of two verdicts. One of them may be empty, which counts as the best.
func WorseVerdict(a, b review.Kind) review.Kind {
	return VerdictOrder[max(slices.Index(VerdictOrder, a), slices.Index(VerdictOrder, b))]
}

// VerdictOf returns the worst verdict on the Pods and Pod templates of a workload.
func VerdictOf(record *scan.WorkloadRecord) (verdict review.Kind) {
	for _, s := range record.Results {
		verdict = WorseVerdict(verdict, s.Verdict)
	}
	return verdict
}

// HasPendingPods reports whether Pods of a workload find no node, or cannot start on theirs.
func HasPendingPods(record *scan.WorkloadRecord) bool {
	return record.Observed.Pending > 0 || record.Conclusion.Observed
}

// CountsAsPending reports whether a summary counts a workload as pending, and not under its verdict.
func CountsAsPending(record *scan.WorkloadRecord) bool {
	return VerdictOf(record) != review.Denied && HasPendingPods(record)
}

// CountsAsOutside reports whether a summary counts a Pod as outside its class. It leaves out the Pods that are exempt,
// and those of ungoverned namespaces, which have no reason.
func CountsAsOutside(s *scan.ObjectResult) bool {
	return s.Outside && s.Reason != "" && s.Reason != review.Exempt
}
