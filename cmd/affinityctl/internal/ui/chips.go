package ui

import (
	"cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/workloads"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file turns verdicts into coloured labels, with the words that the commands print.

// chip is a short coloured label. Kind is its CSS class: "kept" is green, "warned" and "denied" have
// the colours of a warning and an error, and "" has none.
type chip struct{ Kind, Text string }

// severityKinds holds the chip kind for a severity. Any other severity has no colour.
var severityKinds = map[diagnose.Severity]string{diagnose.Warning: "warned", diagnose.Problem: "denied"}

// verdicts lists the verdicts in the order of the overview and the filters.
var verdicts = []review.Kind{review.Allowed, review.Warned, review.Denied, review.Unknown, review.NotGoverned}

// objectChip returns the chip for the verdict on one object. An object that is allowed despite a violation gets a
// warning colour instead of green.
func objectChip(verdict review.Kind, violates bool) chip {
	if verdict == review.Allowed && violates {
		return chip{"warned", "Allowed with violations"}
	}
	return verdictChip(verdict)
}

func verdictChip(verdict review.Kind) chip {
	kinds := map[review.Kind]string{review.Allowed: "kept", review.Warned: "warned", review.Denied: "denied", review.Unknown: "denied"}
	return chip{kinds[verdict], conclusion.Verdict(verdict)}
}

// releaseChips returns the chips for the problems of a release itself.
func releaseChips(r *workloads.Release) (chips []chip) {
	awaitsClass := r.Underived != "" // Underived explains why it has not received the class that it names
	if awaitsClass {
		chips = append(chips, chip{"warned", "class not received"})
	}
	for _, f := range r.Findings(nil) { // without the findings of its workloads
		chips = append(chips, findingChip(f.Finding))
	}
	return chips
}

// stateChip returns the chip for the present state of a workload.
func stateChip(w *workloads.Workload) chip {
	switch w.State {
	case workloads.Blocked: // a denial keeps Pods from being created, or else from losing their scheduling gates
		return chip{"denied", output.Plural(cmp.Or(w.Missing, w.Pending), "Pod") + " blocked"}
	case workloads.Pending:
		return chip{"warned", output.Plural(w.Pending, "Pod") + " Pending"}
	case workloads.Gated:
		return chip{"", output.Plural(w.Pending, "Pod") + " gated"}
	case workloads.MissingPods:
		return chip{"warned", output.Plural(w.Missing, "Pod") + " missing"}
	case workloads.Scheduled:
		return chip{"kept", string(w.State)}
	case workloads.NoPods:
		return chip{"", "No Pods"}
	}
	return chip{"", string(w.State)}
}

// conclusionChip returns the chip for the scan's conclusion about a workload. Only a workload that runs is green.
func conclusionChip(c scan.Conclusion) chip {
	if c.Result == diagnose.ResultRuns {
		return chip{"kept", conclusion.Phrase(c)}
	}
	if isPendingNow(c) {
		return chip{"denied", conclusion.Phrase(c)}
	}
	return chip{severityKinds[c.Severity], conclusion.Phrase(c)}
}

// isPendingNow reports whether a workload has Pods that find no node. Its severity is only a note if the policy is
// not the cause, but it must not look milder than a workload that runs and awaits a restart.
func isPendingNow(c scan.Conclusion) bool { return c.Result == diagnose.ResultPending && c.Observed }

// workloadChips returns the chips for the conclusion about a workload, and for the verdict on its Pods.
func workloadChips(w *workloads.Workload) []chip {
	first := conclusionChip(w.Conclusion)
	if w.Conclusion.Result == diagnose.ResultDenied && first.Kind == "denied" { // the verdict would repeat its text and colour
		return []chip{first}
	}

	admittedWithViolation := w.Spared
	return []chip{first, objectChip(w.Verdict, admittedWithViolation)}
}

func findingChip(f workloads.Finding) chip {
	return chip{severityKinds[f.Severity], string(f.Reason)}
}

// standChip returns the chip for an object's verdict before or after a change.
func standChip(s compare.Assessment) chip {
	// An admitted object has a message only if it violates the policy. An exempt one violates it without a message.
	violates := s.Message != "" || s.Reason == review.Exempt
	return objectChip(s.Verdict, violates)
}

// partChip returns the chip for the verdict on a Pod or Pod template.
func partChip(p *workloads.Part) chip {
	return standChip(compare.Assessment{Verdict: p.Verdict, Reason: p.Reason, Message: p.Message})
}
