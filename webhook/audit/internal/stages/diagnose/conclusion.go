package diagnose

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/restart"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file decides whether a workload is all right. Every report prints that decision.
//
// It has two parts. predictWorkload runs first, and says what would happen to the workload's new Pods, whether or not
// the policy is the cause. concludeAll runs last, and picks the most important of that prediction and the findings
// of all checks. An admit.Item is an existing Pod or a Pod template.

// Conclusion is the answer for one workload.
type Conclusion struct {
	// Finding decides the conclusion. It is nil if the workload is shown to run, and nothing needs attention.
	Finding  *Finding
	Severity Severity // the highest of the workload's findings
	Outcome  Outcome  // the worst of the workload's findings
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
	}
}

// conclude picks the finding that decides the conclusion. It skips nil findings, and prefers the earlier of two
// equal ones.
func conclude(findings []*Finding) Conclusion {
	c := Conclusion{Outcome: OutcomeRuns}
	for _, f := range findings {
		if f == nil {
			continue
		}

		c.Severity = max(c.Severity, f.Severity)
		c.Outcome = max(c.Outcome, f.Result().outcome())
		if c.Finding == nil || outranks(f, c.Finding) {
			c.Finding = f
		}
	}
	return c
}

// outranks reports whether a is more important than b. Pods that cannot run come first, whatever the cause.
// Otherwise the severity decides, so that a doubt which is only a note does not hide a warning. In a tie, a Pod
// that is Pending now outranks a prediction.
func outranks(a, b *Finding) bool {
	// Raise the milder outcomes to OutcomeUnknown, so that they tie and only a real failure wins on its outcome.
	failureOf := func(f *Finding) Outcome {
		if f.Kind == Stale { // its Pod is Pending too, and a note on why must not hide where it can start
			return OutcomePending
		}
		return max(f.Result().outcome(), OutcomeUnknown)
	}

	// A negative order puts a first. The first two comparisons are reversed, because a higher value is more important.
	order := cmp.Or(
		cmp.Compare(failureOf(b), failureOf(a)),
		cmp.Compare(b.Severity, a.Severity),
		a.Result().Compare(b.Result()),
	)
	return order < 0 || order == 0 && a.IsObserved() && !b.IsObserved()
}

// predictWorkload returns the worst prediction for the Pods and templates of a workload, and the Item that has it.
// If all of them are shown to run, the finding is nil and the Item is the first. A workload without Items is Unverified.
func predictWorkload(d *Diagnosis, w *admit.Workload) (worst *Finding, item *admit.Item) {
	if len(w.Items) == 0 {
		return d.newFinding(&Fact{Kind: Unverified}, Group{}, w.Object), nil
	}

	item = w.Items[0]
	for _, it := range w.Items {
		kind := predict(d, it)
		if kind == nothingInTheWay {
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

// nothingInTheWay is the prediction that needs no finding: the new Pod would run, or there is none.
// The real Kinds start at 1.
const nothingInTheWay = 0

// predict says what the earlier stages show about the new Pod of a Pod or template, whether or not the policy is
// the cause. The first case that matches wins, and a Pod that is not shown to run is Unverified.
func predict(d *Diagnosis, it *admit.Item) Kind {
	result := d.RestartOf(it)
	obstacle := d.Obstacle(it).Kind

	// A DaemonSet that would select no node even without its class has no Pod that could fail.
	wantsNoPods := result.Failure != nil && result.Failure.NoDaemonNodes && result.Failure.Blame == restart.BlameOther
	fits := result.Outcome == restart.Runs && d.UnreadVolumes[it.Object] == nil

	// No Pod is built from the incomplete template of an operator's resource. Its Pods are predicted instead.
	isIncomplete := !it.IsPod() && it.Needs == nil
	leavesItToPods := isIncomplete && it.Workload.Pods > 0 && result.Doubt == ""

	switch {
	case it.IsManagedElsewhere():
		return Unverified
	case it.IsFinished():
		return nothingInTheWay
	case it.IsDenied():
		return DeniedLater
	case wantsNoPods:
		return nothingInTheWay
	case obstacle == AwaitsAutoscaler:
		return AwaitsAutoscaler
	case obstacle == NoFit || obstacle == VolumeUnreachable || it.IsUnschedulable():
		return Unschedulable
	case it.Kind == review.Unknown:
		return VerdictUnknown
	case result.RoomDoubt != "" && result.Doubt == "":
		return RoomInDoubt
	case fits, leavesItToPods, it.Deleted: // a Pod that its DaemonSet deletes has no new Pod
		return nothingInTheWay
	}
	return Unverified
}

// failedRead returns the error behind an unknown prediction, or nil.
func failedRead(d *Diagnosis, it *admit.Item, prediction Kind) error {
	switch {
	case prediction == VerdictUnknown:
		return it.Review.Verdict.Facts.Err
	case prediction != Unverified:
		return nil
	case d.Cluster.UnreadNodes() != nil:
		return d.Cluster.UnreadNodes()
	}
	return d.UnreadVolumes[it.Object]
}
