package audit

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/webhook/review"
)

// This file gives each workload its one list of findings.

// The reasons of the findings that come from verdicts. A workload that is blocked has its verdict's reason.
const (
	// WouldBeDenied means that a workload is not blocked now, but would be if it were created again or
	// scaled up.
	WouldBeDenied review.Reason = "WouldBeDenied"
	// Tolerated means that Pods are admitted despite a violation.
	Tolerated review.Reason = "Tolerated"
	// OutsideClass means that an admitted Pod runs on a node outside its class.
	OutsideClass review.Reason = "OutsideClass"
)

func (s Severity) rank() int {
	return slices.Index([]Severity{SeverityNote, SeverityWarning, SeverityProblem}, s)
}

// classify sets the Findings of a workload.
func (r *WorkloadRecord) classify() {
	var blocked, deniedLater, tolerated, outside *Standing // the first of each kind; templates come first
	for _, st := range r.Standings {
		switch {
		case st.isRefused() && st.blocksWorkload():
			blocked = cmp.Or(blocked, st)
		case st.isRefused():
			deniedLater = cmp.Or(deniedLater, st)
		case st.Message != "" && st.Verdict != review.Unknown && st.Reason != review.Gated && st.RefusedOwner() == "":
			tolerated = cmp.Or(tolerated, st)
		}
		// A violation has the same fix as the node that it leads to.
		if st.Outside && st.Reason != "" && st.Reason != review.Exempt && (st.Message == "" || st.Verdict == review.Unknown) {
			outside = cmp.Or(outside, st)
		}
	}
	if blocked != nil {
		r.addFinding(blocked, blocked.Reason, SeverityProblem)
	} else {
		r.addFinding(deniedLater, WouldBeDenied, SeverityWarning)
	}
	for _, p := range r.Problems {
		if p.Workload == r.Object {
			r.Findings = append(r.Findings, p)
		}
	}
	r.addFinding(tolerated, Tolerated, SeverityWarning)
	if blocked == nil {
		r.addFinding(outside, OutsideClass, SeverityWarning)
	}
	slices.SortStableFunc(r.Findings, func(a, b *Problem) int { return b.Severity.rank() - a.Severity.rank() })
}

// blocksWorkload reports whether a denial keeps a workload from having the Pods that it wants. It does not
// for an idle template, or for a running Pod that no known controller would replace.
func (s *Standing) blocksWorkload() bool {
	if s.isPod() && !s.Gated {
		return s.RefusedOwner() == "" && s.Workload.Object != s.Object
	}
	return !s.Idle
}

// addFinding adds the finding about the verdict on a Pod or template, unless that is nil.
func (r *WorkloadRecord) addFinding(st *Standing, reason review.Reason, severity Severity) {
	if st == nil {
		return
	}
	advice := st.Advice()
	r.Findings = append(r.Findings, &Problem{
		Reason: reason, Severity: severity, Message: advice.sentence(), Advice: advice, Objects: []Object{st.Object}, Workload: r.Object, Standing: st,
	})
}
