package status

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Count is one number in the summary of the check on the workloads.
type Count struct {
	output.Label
	Number int
	Noun   string // Pod or workload, in the singular or plural that Number needs
	// IsPending marks the count of the workloads that have Pending Pods.
	IsPending bool
}

// Counts returns the numbers in the summary of the check on the workloads, in its order. None is 0.
func (r *Report) Counts() (counts []Count) {
	add := func(c Count) {
		if c.Number > 1 {
			c.Noun += "s"
		}
		if c.Number > 0 {
			counts = append(counts, c)
		}
	}
	add(Count{Label: output.Label{Severity: output.Blocking, Text: "with Pending Pods"}, Number: r.WorkloadsPending, Noun: "workload", IsPending: true})
	add(Count{Label: output.Label{Severity: output.Blocking, Text: "blocked"}, Number: len(r.Blocked), Noun: "workload"})
	for _, c := range conclusion.CountVerdicts(r.Pods.Verdicts) {
		add(Count{Label: c.Label, Number: c.Pods, Noun: "Pod"})
	}
	return counts
}

// IsEvaluated reports whether the policy and the workloads were read. They are not if the server is not installed, or
// if the policy is unreadable. The check on the workloads is then absent, or is Unknown without any finding.
func (r *Report) IsEvaluated() bool {
	return slices.ContainsFunc(r.Checks, func(c Check) bool {
		return c.Name == workloadsCheck && (c.Result != Unknown || len(c.Findings) > 0)
	})
}
