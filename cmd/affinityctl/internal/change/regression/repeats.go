package regression

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/webhook/checks"
)

// This file gives each cause one entry. A workload, a plain Pod and a check of status can all show the same cause.

func (f *Finding) isAboutClass() bool { return f.Object.Kind == state.AffinityClass.Kind }

// mergeFindings joins the findings about reservations, the losses, and the new problems of status.
func (c comparison) mergeFindings(reservations, losses, problems []Finding) []Finding {
	// A reservation that fails the check explains a doubt about its class. Without nodes, it also explains a failure.
	for _, r := range reservations {
		explainsDoubt := r.Severity == diagnose.Problem || r.isDoubt
		explainsFailure := r.Severity == diagnose.Problem && len(c.after.pools[r.Class].missing) == 0
		losses = slices.DeleteFunc(losses, func(f Finding) bool {
			return f.Object == r.Object && (f.isDoubt && explainsDoubt || f.failOn != "" && explainsFailure)
		})
	}

	// A namespace that fails for a deleted class says more than the warning about that class.
	fails := map[string]bool{}
	for _, f := range losses {
		fails[f.Class] = fails[f.Class] || f.failOn != ""
	}
	losses = slices.DeleteFunc(losses, func(f Finding) bool { return f.isAboutClass() && c.after.pools[f.Class].class == nil && fails[f.Class] })

	var others []Finding
	for _, problem := range problems {
		at := slices.IndexFunc(losses, func(f Finding) bool {
			if problem.isAboutClass() {
				return f.Class == problem.Class && (f.Reason == problem.Reason || f.isAboutClass() && f.failOn != "")
			}
			return f.Object == problem.Object && (f.Class == problem.Class || problem.Class == "")
		})
		switch {
		case at < 0:
			others = append(others, problem)
		case problem.isAboutClass(), losses[at].failOn != "" && c.deletes(losses[at].Class): // the loss says it all
		case losses[at].failOn == "":
			losses[at] = problem
		default: // status names the setting that is wrong
			losses[at].Reason, losses[at].Advice = problem.Reason, problem.Advice
		}
	}
	return slices.Concat(reservations, losses, others)
}

func (c comparison) deletes(class string) bool {
	return c.before.pools[class].class != nil && c.after.pools[class].class == nil
}

// concerns reports whether a finding about a class or a namespace applies to the new Pods of a workload.
func (f *Finding) concerns(w *Affected) bool {
	before, after := w.Worst.Before.Class, w.Worst.After.Class
	if f.isAboutClass() {
		return f.Class == after || f.Class == before && f.Reason == reasonWithdrawn
	}

	hasClass := f.Class == after || f.Class == before || after == "" && f.Reason == checks.ReasonDefaultNotAllowed
	return f.Object.Kind == state.Namespace.Kind && f.Object.Name == w.Object.Namespace && hasClass
}

// repeats reports whether the entry of a workload shows the cause of a finding. It must also fail whenever the finding
// does, so that the exit status does not depend on what is running.
func (f *Finding) repeats(w *Affected, failOn []string) bool {
	if f.Reason == string(diagnose.ReasonPendingInClass) {
		return f.Object == w.Object && w.ByPolicy && (w.Result == diagnose.ResultPending || w.Result == diagnose.ResultDenied)
	}
	hasOwnCause := slices.Contains([]string{checks.ReasonNodesUntainted, checks.ReasonTolerationExpires, reasonNewPlatform}, f.Reason)
	if hasOwnCause || !f.concerns(w) {
		return false
	}

	has := func(values ...string) bool {
		return slices.ContainsFunc(w.Regressions(), func(c scan.Conclusion) bool {
			return c.Result != diagnose.ResultEvicted && Item{failOn: conclusion.FailOn(c)}.isSelectedBy(values...)
		})
	}
	switch isLoss := f.phrase != ""; {
	case f.failOn != "":
		return has(f.failOn)
	case f.isDoubt: // a user who trusts the autoscaler accepts "capacity", but not a misspelled selector
		return has("pending")
	case slices.Contains(failOn, "stuck") && !has(failOn...):
		return false
	case isLoss:
		return has("pending", "denied", "warned")
	}
	return f.isAboutClass() && has("pending")
}

// withoutRepeats removes the findings that only restate the entry of a workload.
func withoutRepeats(found []Finding, workloads []*Affected, failOn []string) []Finding {
	return slices.DeleteFunc(found, func(f Finding) bool {
		return slices.ContainsFunc(workloads, func(w *Affected) bool { return f.repeats(w, failOn) })
	})
}
