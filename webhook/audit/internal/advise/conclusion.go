package advise

import (
	"github.com/cozystack/affinityclass/webhook/audit/internal/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/restart"
)

// OnConclusion explains the finding that decides the conclusion about a workload. The workload must have one.
func (r *Result) OnConclusion(d *diagnose.Diagnosis, w *admit.Workload) Advice {
	deciding := d.Summaries[w].Conclusion.Finding
	for _, f := range r.ByWorkload[w] {
		if f.Finding == deciding {
			return f.Advice
		}
	}

	switch deciding.Kind {
	case diagnose.Unschedulable:
		return describeUnschedulable(deciding.Fact)
	case diagnose.Unverified:
		return describeUnverified(deciding.Fact)
	}

	if deciding.Item == nil { // it comes from an Event, so it has no fix to try
		return newAdviser(d, nil).describe(deciding)
	}
	return r.OnItem(deciding.Item)
}

// describeUnschedulable explains a Pod that finds no node, if the policy is not known to be the cause.
func describeUnschedulable(f *diagnose.Fact) Advice {
	if failure := f.Restart.Failure; failure != nil {
		return newAdvice("no node fits: " + failure.Reason.Summary())
	}
	return newAdvice("the scheduler reports: " + f.Item.Unschedulable)
}

// describeUnverified says why nothing shows that a new Pod would run.
func describeUnverified(f *diagnose.Fact) Advice {
	switch {
	case f.Restart.Doubt != "":
		return describeDoubt(f.Restart)
	case f.Err != nil:
		return describeDoubt(restart.Result{Doubt: f.Err.Error()})
	}
	return describeDoubt(restart.Result{Doubt: "its next Pod could not be built"})
}
