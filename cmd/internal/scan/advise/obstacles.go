package advise

import (
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file explains why a new Pod would find no node, whether or not the policy is the cause. Package compare needs
// that to predict a change, because a change of Nodes or of a workload can also stop Pods that have no class.

// Obstacles describes what keeps the new Pods of one workload from a node.
type Obstacles struct {
	diagnosis *diagnose.Diagnosis
	trials    Trials
	fixes     map[restart.CauseKind][]fix.Fix // the search is expensive, and the same for all replicas
}

// NewObstacles returns the Obstacles for one workload.
func NewObstacles(d *diagnose.Diagnosis, trials Trials) *Obstacles {
	return &Obstacles{diagnosis: d, trials: trials, fixes: map[restart.CauseKind][]fix.Fix{}}
}

// Describe explains why a result of Diagnosis.Obstacle keeps a Pod Pending, or returns nil if it does not. It caches
// the fixes by cause, so it is not safe for concurrent use.
func (o *Obstacles) Describe(obstacle diagnose.Fact) *Advice {
	switch obstacle.Kind {
	case diagnose.EmptyClass:
		return new(describeObstacle(o.diagnosis, &obstacle))
	case diagnose.VolumeUnreachable, diagnose.NoFit:
		advice := describeObstacle(o.diagnosis, &obstacle)
		cause := obstacle.Cause.Kind
		if _, searched := o.fixes[cause]; !searched {
			o.fixes[cause] = o.searchFixes(&obstacle, advice.Fixes)
		}
		return &Advice{Problem: advice.Problem, Fixes: o.fixes[cause]}
	}
	return nil
}

// searchFixes returns the fixes that a report may print. fallback is the general advice for the cause.
func (o *Obstacles) searchFixes(obstacle *diagnose.Fact, fallback []fix.Fix) []fix.Fix {
	it := obstacle.Item

	// 1. Search for edits, sort them and try the first.
	a := newAdviser(o.diagnosis, o.trials)
	fixes := a.offer(it, a.findFixes(obstacle, fallback))
	if firstEditsWorkload := len(a.edits) > 0; firstEditsWorkload {
		fixes[0].Command = "" // nothing tries this edit together with the other fixes of the report
	}

	// 2. Replace no Pod that waits for restored data, and postpone a restart until the change is applied.
	safe := findAwaitingData(it.Workload.Items).protect(it, Advice{Fixes: fixes})
	return forScenario(a.Cluster, it.Object.Namespace, safe).Fixes
}

// describeObstacle describes a result of Diagnosis.Obstacle.
func describeObstacle(d *diagnose.Diagnosis, f *diagnose.Fact) Advice {
	if f.Kind == diagnose.VolumeUnreachable {
		return describeUnreachableVolume(d, f)
	}

	advice := describeCause(f)
	if f.Kind != diagnose.EmptyClass && f.Restart.Failure.NoDaemonNodes {
		advice.Problem = "the DaemonSet would run on no node: " + advice.Problem
	}
	return advice
}

// describeUnreachableVolume describes a volume that no node of a class can reach. A class without nodes reaches no volume
// at all, so the class is then the cause, and to move the data into it would not help.
func describeUnreachableVolume(d *diagnose.Diagnosis, f *diagnose.Fact) Advice {
	if !d.Cluster.LacksNodes(f.Limit) {
		return withAutoscalerNote(newAdvice(f.Volume.String(), moveData), f)
	}

	mayGetNode := func(class *affinityclass.Class) bool { return d.GrowthOfClass(class).Expected }
	if slices.ContainsFunc(f.Limit.Classes, mayGetNode) { // it is scaled to zero, and a new node would not reach the volume either
		return withAutoscalerNote(newAdvice(f.Volume.String()), f)
	}
	problem := fmt.Sprintf("there is no node in %s, so none can reach the volume of claim %s in %s", f.Limit, f.Volume.Claim, f.Volume.Location)
	fill := fillClass(f.Limit)
	if zone := d.MissingZone(f); zone != "" {
		fill.Text += " and " + zone
	}
	return withAutoscalerNote(newAdvice(problem, fill), f)
}
