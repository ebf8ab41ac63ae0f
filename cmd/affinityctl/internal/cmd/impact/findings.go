package impact

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/status"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file runs the checks of "affinityctl status" before and after a change. A change can break a class or a
// namespace without harming any workload that exists today.

// Finding is a problem that "affinityctl status" would report only after the change.
type Finding struct {
	Object audit.Object `json:"object"`
	Reason string       `json:"reason"`
	// Severity is "problem" for a broken reservation. Any other finding is a warning, because the next step of a
	// procedure often resolves it.
	Severity audit.Severity `json:"severity"`
	audit.Advice
}

func (f Finding) breaksReservation() bool { return f.Severity == audit.SeverityProblem }

func (f Finding) text(width int) string {
	label := "Warning"
	if f.breaksReservation() {
		label = "Problem"
	}
	return output.Wrap(label+" after the change: "+f.Problem+" ("+f.Reason+")", width, 4) + output.Fix(f.Fixes, "  ", width)
}

// health is what status would find on one side of a change.
type health struct {
	problems     []Finding
	reservations map[string]reservation // by class
}

func checkHealth(in *source.Inventory, scan *audit.Scan) health {
	h := health{reservations: readReservations(in.State())}
	for _, f := range status.PolicyProblems(in, scan) {
		if f.Reason != status.ReasonNodesUntainted { // reservations are compared node by node
			h.problems = append(h.problems, Finding{Object: *f.Object, Reason: f.Reason, Severity: audit.SeverityWarning, Advice: f.Advice})
		}
	}
	for _, w := range scan.Workloads {
		isReported := in.Selected() == "" || in.Selected() == w.Object.Namespace
		if isReported && isPendingByPolicy(w.Conclusion) {
			h.problems = append(h.problems, newPendingFinding(w))
		}
	}

	// Flux tries a failed release again after a change, but leaves a suspended one as it is.
	for i := range scan.Problems {
		p := &scan.Problems[i]
		if p.Reason != audit.ClassChangeStuck {
			continue
		}
		object := p.Objects[0] // the release comes before its Pods
		if release, found := in.State().Releases().Release(object.Namespace, object.Name); found && release.Release.Suspended {
			advice := audit.Advice{Problem: conclusion.Name(object) + ": " + p.Problem, Fixes: p.Fixes}
			h.problems = append(h.problems, Finding{Object: object, Reason: string(p.Reason), Severity: audit.SeverityWarning, Advice: advice})
		}
	}
	return h
}

// isPendingByPolicy reports whether status would blame the policy for Pods that are Pending now. They are no worse off
// if they were Pending for another reason before the change, so the comparison of workloads does not report them.
func isPendingByPolicy(c audit.Conclusion) bool {
	// The scan of a change only notes a Pod that has to be replaced, because that helps only after the change.
	needsReplacement := len(c.Fixes) > 0 && c.Fixes[0].Kind == fix.Recreate
	return c.Observed && (conclusion.Fails(c) || needsReplacement)
}

func newPendingFinding(w *audit.WorkloadRecord) Finding {
	advice := audit.Advice{Problem: conclusion.Name(w.Object) + ": " + w.Conclusion.Problem}
	for _, f := range w.Conclusion.Fixes {
		f.Command = "" // it would be safe only in a cluster that already has the change
		advice.Fixes = append(advice.Fixes, f)
	}
	return Finding{Object: w.Object, Reason: string(audit.PendingInClass), Severity: audit.SeverityWarning, Advice: advice}
}

// findingsSince returns what is worse than before.
func (h health) findingsSince(before health) []Finding {
	return append(compareReservations(before.reservations, h.reservations), subtractFindings(h.problems, before.problems)...)
}

// subtractFindings returns the findings that are not among the known ones, whatever their advice.
func subtractFindings(all, known []Finding) []Finding {
	type key struct {
		object   audit.Object
		reason   string
		severity audit.Severity
	}
	isKnown := map[key]bool{}
	for _, f := range known {
		isKnown[key{f.Object, f.Reason, f.Severity}] = true
	}
	return slices.DeleteFunc(slices.Clone(all), func(f Finding) bool { return isKnown[key{f.Object, f.Reason, f.Severity}] })
}

// addFindings compares the sides of a change, which are in the order of audit.Scanner.OnScan. unclear says why the
// change has alternatives. A reservation that breaks only in an alternative makes the result unknown.
func (r *Report) addFindings(sides []health, unclear string) {
	before, likely, alternatives := sides[0], sides[1], sides[2:]
	r.Findings = likely.findingsSince(before)

	for _, alternative := range alternatives {
		for _, f := range subtractFindings(alternative.findingsSince(before), r.Findings) {
			f.Advice = audit.Advice{Problem: unclear + "; in the worse case, " + f.Problem}
			if !f.breaksReservation() {
				r.Findings = append(r.Findings, f)
			} else if !slices.Contains(r.Notes, f.Problem) {
				r.Notes = append(r.Notes, f.Problem)
			}
		}
	}
}
