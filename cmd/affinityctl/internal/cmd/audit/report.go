package audit

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Report is the result of the audit command.
type Report struct {
	*scan.Report
	// Conclusions says of each workload whether it is all right.
	Conclusions []conclusion.Workload `json:"conclusions,omitempty"`

	mode   policy.Mode // in which the Pods were evaluated
	failed bool        // --fail-on selects one of its findings
}

// fails reports whether --fail-on selects a conclusion, or one of the Pods and releases that the summary counts.
func (r Report) fails(on cmdutil.FailOn) bool {
	// The summary counts such a Pod as unknown, and any tenant can give its Pod an owner that the server may not read.
	isDeniedForOwner := func(c scan.Conclusion) bool {
		return c.Result == diagnose.ResultDenied && c.Reason == review.OwnerForbidden
	}

	conclusions := conclusion.Of(r.Workloads)
	return on.Selects(conclusions...) || on.Matches(&r.Summary) || on.Has("denied") && slices.ContainsFunc(conclusions, isDeniedForOwner)
}

// MisplacedReport lists the Pods and Machines that could not be scheduled onto their current node
// today.
type MisplacedReport struct {
	Placed []Misplaced `json:"placed"`          // sorted by namespace and owner
	Notes  []string    `json:"notes,omitempty"` // what could not be determined
}

// Misplaced is a Pod or Machine that no longer fits its node.
type Misplaced struct {
	Owner     string   `json:"owner"` // the application, or else the controller; empty if there is neither
	Kind      string   `json:"kind"`
	Namespace string   `json:"namespace"`
	Name      string   `json:"name"`
	Node      string   `json:"node"`
	Why       []string `json:"why"`
}
