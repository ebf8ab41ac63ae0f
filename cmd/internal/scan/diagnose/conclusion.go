package diagnose

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file decides whether a workload is all right. Every report prints that decision.
//
// It has two parts. predictWorkload runs first, and says what would happen to the workload's new Pods, whether or not
// the policy is the cause. concludeAll runs last, and picks the most important of that prediction and the findings
// of all checks.
//
// A finding has a Kind, which names its situation. The table in severity.go maps that to two values that rank it: its
// Result says what happens to the Pods, and its Severity says how far the policy is at fault.
//
// An admit.Item is an existing Pod or a Pod template, and its "new Pod" is the one that a restart would create.
// A Doubt says why the simulation of that restart has no result, and a RoomDoubt why the new Pod may lack capacity.

// Conclusion is the answer for one workload.
type Conclusion struct {
	// Finding decides the conclusion. It is nil if the workload is shown to run, and nothing needs attention.
	Finding  *Finding
	Severity Severity // the highest of the workload's findings
	Outcome  Outcome
}

// concludeAll sets the Conclusion of every workload. Call it after all checks.
func concludeAll(d *Diagnosis) {
	byObject := map[inventory.Object][]*Finding{}
	for _, f := range d.Findings {
		byObject[f.Workload] = append(byObject[f.Workload], f)
	}

	// An operator's resource also has the findings about the volumes of its StatefulSets.
	ofStorage := map[*admit.Workload][]*Finding{}
	for _, storage := range d.Storage {
		ofStorage[storage.Controller] = append(ofStorage[storage.Controller], byObject[storage.Item.Object]...)
	}

	for _, w := range d.Workloads {
		s := d.Summaries[w]

		// The order of the findings breaks ties in conclude. The prediction normally comes last. An unknown verdict is
		// also listed before the other checks, because a Pod is admitted before it is scheduled. Listing it twice is harmless.
		ofVerdicts := []*Finding{s.Denied, s.Tolerated, s.Outside}
		if s.prediction != nil && s.prediction.Kind == VerdictUnknown {
			ofVerdicts = append(ofVerdicts, s.prediction)
		}
		s.Conclusion = conclude(slices.Concat(ofVerdicts, byObject[w.Object], ofStorage[w], []*Finding{s.prediction}))
		if s.Denied != nil && s.Denied.Kind == RestoreWaits { // a Pod that waits now matters more than any prediction
			s.Conclusion.Finding, s.Conclusion.Outcome = s.Denied, OutcomePending
		}
	}
}

// conclude picks the finding that decides the conclusion. It skips nil findings, and prefers the earlier of two
// equal ones.
func conclude(findings []*Finding) (c Conclusion) {
	var results []Result
	for _, f := range findings {
		if f == nil {
			continue
		}
		results = append(results, f.Result())
		c.Severity = worseSeverity(c.Severity, f.Severity)
		if c.Finding == nil || outranks(f, c.Finding) {
			c.Finding = f
		}
	}

	c.Outcome = outcomeOf(results)
	return c
}

// outranks reports whether a is more important than b. Pods that cannot run come first, whatever the cause.
// Otherwise the severity decides, so that a doubt which is only a note does not hide a warning. In a tie, a Pod
// that is Pending now outranks a prediction.
func outranks(a, b *Finding) bool {
	order := cmp.Or(
		CompareResults(failureOf(a), failureOf(b)),
		CompareSeverities(a.Severity, b.Severity),
		CompareResults(a.Result(), b.Result()),
	)
	if order == 0 {
		return a.IsObserved() && !b.IsObserved()
	}
	return order < 0
}

// failureOf returns ResultDenied or ResultPending if the Pods of a finding cannot run, and otherwise ResultRuns.
func failureOf(f *Finding) Result {
	switch result := f.Result(); {
	case f.IsRejection(): // the policy is rarely its cause, so it must not hide a Pod that the policy keeps Pending
		return ResultPending
	case result == ResultDenied:
		return ResultDenied
	case result.isPending(), result == ResultStale: // a stale Pod is Pending too, and must outrank a note on why it is Pending
		return ResultPending
	}
	return ResultRuns
}

// predictWorkload returns the worst prediction for the Pods and templates of a workload, and the Item that has it.
// If all of them are shown to run, the finding is nil and the Item is the first. A workload without Items is Unverified.
func predictWorkload(d *Diagnosis, w *admit.Workload) (worst *Finding, item *admit.Item) {
	if len(w.Items) == 0 {
		return d.newFinding(&Fact{Kind: Unverified}, Group{}, w.Object), nil
	}

	item = w.Representative()
	for _, it := range w.Items {
		kind := predict(d, it)
		if kind == None {
			continue
		}

		fact := &Fact{Kind: kind, Item: it, Restart: d.RestartOf(it), Err: failedRead(d, it, kind)}
		f := d.newFinding(fact, Group{}, it.Object)
		if worst == nil || outranks(f, worst) {
			worst = f
			item = it
		} else if kind == worst.Kind {
			worst.Objects = append(worst.Objects, it.Object)
		}
	}
	return worst, item
}

// predict says what the earlier stages show about the new Pod of a Pod or template, whether or not the policy is
// the cause. The first case that matches wins, and a Pod that is not shown to run is Unverified.
// None means that the new Pod would run, or that there is none.
func predict(d *Diagnosis, it *admit.Item) Kind {
	result := d.RestartOf(it)
	obstacle := d.Obstacle(it)
	fits := result.Phase == restart.Running && d.UnreadVolumes[it.Object] == nil

	// No Pod is built from the incomplete template of an operator's resource. Its Pods are predicted instead.
	isIncomplete := !it.IsPod() && !it.HasFullSpec()
	leavesItToPods := isIncomplete && it.Workload.HasPods() && result.Doubt == ""

	switch {
	case it.IsManagedElsewhere():
		return Unverified
	case it.IsFinished():
		return None
	case it.IsDenied():
		return DeniedLater
	case wantsNoPods(result): // see checkDaemonNodes
		return None
	case obstacle.IsRejection():
		return Rejected
	case obstacle.Kind == AwaitsAutoscaler:
		return AwaitsAutoscaler
	case obstacle.Kind == NoFit || obstacle.Kind == VolumeUnreachable || it.IsUnschedulable():
		return Unschedulable
	case it.Verdict == review.Unknown:
		return VerdictUnknown
	case result.RoomDoubt != "" && result.Doubt == "":
		return RoomInDoubt
	case fits, leavesItToPods, it.Deleted: // a Pod that its DaemonSet deletes has no new Pod
		return None
	}
	return Unverified
}

// failedRead returns the error behind an unknown prediction, or nil.
func failedRead(d *Diagnosis, it *admit.Item, prediction Kind) error {
	switch {
	case prediction == VerdictUnknown:
		return it.Facts().Err
	case prediction != Unverified:
		return nil
	case d.Cluster.UnreadNodes() != nil:
		return d.Cluster.UnreadNodes()
	}
	return d.UnreadVolumes[it.Object]
}
