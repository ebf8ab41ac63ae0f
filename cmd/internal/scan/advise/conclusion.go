package advise

import (
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// OnConclusion explains the finding that decides the conclusion about a workload. The workload must have one.
func (r *Explanations) OnConclusion(d *diagnose.Diagnosis, w *admit.Workload) Advice {
	deciding := d.Summaries[w].Conclusion.Finding
	for _, f := range r.ByWorkload[w] {
		if f.Finding == deciding {
			return f.Advice
		}
	}

	// The deciding finding is not among those that Run has advised on, so describe it here.
	var noTrials Trials
	switch deciding.Kind {
	case diagnose.Unschedulable:
		advice := describeUnschedulable(d, deciding.Item).withFixes(r.unschedulable[w]...)
		advice = newAdviser(d, noTrials).withNextStep(deciding.Item, advice)
		return r.withOwnerPermission(deciding.Item, r.awaitingData.protect(deciding.Item, advice))
	case diagnose.Rejected:
		obstacle := d.Obstacle(deciding.Item)
		return describeObstacle(d, &obstacle).withFixes(untriedFixes(&obstacle)...)
	case diagnose.AwaitsAutoscaler:
		return describeUnschedulable(d, deciding.Item)
	case diagnose.RoomInDoubt:
		return ofCapacity(deciding.Fact)
	case diagnose.Unverified:
		return describeUnverified(deciding.Fact)
	}

	if deciding.Item == nil { // it comes from an Event, so it has no fix to try
		return newAdviser(d, noTrials).describe(deciding)
	}
	return r.OnItem(deciding.Item)
}

// findFixesForUnschedulable returns the fixes for the workloads whose conclusion is Unschedulable. The policy is not
// the cause, so Run has no finding to advise on.
func (a *adviser) findFixesForUnschedulable() map[*admit.Workload][]fix.Fix {
	fixes := map[*admit.Workload][]fix.Fix{}
	for w, summary := range a.Summaries {
		deciding := summary.Conclusion.Finding
		if deciding == nil || deciding.Kind != diagnose.Unschedulable {
			continue
		}

		obstacle := a.Obstacle(deciding.Item)
		switch source := deciding.Item.TemplateOrSelf(); {
		case hasForbiddenClass(a.Cluster, source):
			fixes[w] = a.fixesForPendingViolator(source, source.Review.NextVerdict)
		case obstacle.Kind == diagnose.NoFit:
			fixes[w] = a.offer(deciding.Item, a.fixesForNoNode(&obstacle))
		case obstacle.Kind == diagnose.None && deciding.Item.AwaitsDeletion():
			fixes[w] = []fix.Fix{a.replacePending(targetOf(a.Cluster, deciding.Item), unschedulablePods(w))}
		}
	}
	return fixes
}

// describeUnschedulable explains a Pod that finds no node, if the policy is not known to be the cause.
func describeUnschedulable(d *diagnose.Diagnosis, it *admit.Item) Advice {
	obstacle := d.Obstacle(it)
	switch obstacle.Kind {
	case diagnose.None: // only the Pod's verdict or its status explains why it is Pending
		if source := it.TemplateOrSelf(); hasForbiddenClass(d.Cluster, source) {
			return OfVerdict(source.Review.NextVerdict).About("it finds no node, and ")
		}
		if it.AwaitsDeletion() {
			return newAdvice("is Pending and has an older template, and a StatefulSet does not replace such a Pod").About("Pod " + it.Object.Name + " ")
		}
		return Advice{Problem: "the scheduler reports: " + it.Unschedulable, Quotes: FromScheduler}
	case diagnose.AwaitsAutoscaler:
		return newAdvice(describeScaling(&obstacle))
	}
	return describeNoNode(d, &obstacle)
}

// describeUnverified explains why nothing shows that a new Pod would run.
func describeUnverified(f *diagnose.Fact) Advice {
	switch {
	case f.Item != nil && f.Item.IsManagedElsewhere():
		return newAdvice("spec.managedBy leaves it to another controller, which may run its Pods in another cluster")
	case f.Restart.Doubt != "":
		return OfUnknownRestart(f.Restart)
	case f.Err != nil:
		return OfDoubt(f.Err.Error())
	}
	return OfDoubt("its next Pod could not be built")
}
