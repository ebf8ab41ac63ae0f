package advise

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/webhook/audit/internal/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// Forecast describes the scheduling of a new Pod, whether or not the policy is the cause. It is for comparing the
// scans before and after a change. Each field is unset if there is nothing to say.
type Forecast struct {
	Pending, Preempts, Unknown *Advice
	Waiting                    string // for which autoscaler the Pod would wait
}

// Forecasts returns the Forecast for each Item of a workload. A template without an obstacle of its own has that
// of its first Pod that has one.
func Forecasts(d *diagnose.Diagnosis, trials Trials, w *admit.Workload) []Forecast {
	all := make([]Forecast, len(w.Items))
	var ofPods Forecast
	fixes := map[restart.CauseKind][]fix.Fix{} // the search is expensive, and the same for all replicas
	for i, it := range slices.Backward(w.Items) {
		f, obstacle := &all[i], d.Obstacle(it)
		switch obstacle.Kind {
		case diagnose.AwaitsAutoscaler:
			f.Waiting = describeScaling(&obstacle)
		case diagnose.EmptyClass:
			f.Pending = new(describeCause(&obstacle))
		case diagnose.VolumeUnreachable, diagnose.NoFit:
			advice, cause := describeObstacle(&obstacle), obstacle.Cause.Kind
			if _, searched := fixes[cause]; !searched {
				fixes[cause] = searchFixes(d, trials, &obstacle, advice.Fixes)
			}
			f.Pending = &Advice{advice.Problem, fixes[cause]}
		}
		merged := Forecast{Pending: cmp.Or(f.Pending, ofPods.Pending), Waiting: cmp.Or(f.Waiting, ofPods.Waiting)}
		if it.IsPod() {
			ofPods = merged
		} else {
			*f = merged
		}
		result := d.RestartOf(it)
		if result.Victims != nil {
			f.Preempts = new(describePreemption(it, result))
		}
		if result.Doubt != "" && f.Pending == nil {
			f.Unknown = new(describeDoubt(result))
		}
	}
	return all
}

func describeObstacle(f *diagnose.Fact) Advice {
	if f.Kind == diagnose.VolumeUnreachable {
		return newAdvice(f.Volume.String(), moveData)
	}
	advice := newAdvice("no node fits: " + f.Restart.Failure.Reason.Summary())
	needsNoClass := len(f.Cause.Rivals) > 0 || f.Cause.Kind == restart.CauseQuota || f.Cause.Kind == restart.CauseRollout
	if !f.Limit.IsEmpty() || needsNoClass {
		advice = describeCause(f)
	}
	if f.Restart.Failure.NoDaemonNodes {
		advice.Problem = "the DaemonSet would run on no node: " + advice.Problem
	}
	return advice
}
