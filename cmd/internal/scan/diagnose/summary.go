package diagnose

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Summary is the result for one workload.
type Summary struct {
	Conclusion Conclusion
	Worst      *admit.Item   // the Pod or template with the worst prediction; preferably a template
	Denial     *corev1.Event // the latest Event about a denial; set only if the workload lacks Pods or has gated ones
	// Denied, Tolerated and Outside are the findings that its verdicts show. Each may be nil. Outside is always nil
	// if a denial blocks the workload now. Denied also holds the finding about a restored Pod that waits.
	Denied, Tolerated, Outside *Finding

	prediction *Finding // about Worst; nil if that is shown to run
}

// summarize collects what the verdicts, the restarts and the Events show about a workload.
func summarize(d *Diagnosis, w *admit.Workload) *Summary {
	s := summarizeVerdicts(d, w)
	s.prediction, s.Worst = predictWorkload(d, w)

	// Look in the Events for the reason why Pods are missing or gated. Skip a Pod without an owner: if it is gated,
	// the scan evaluates it exactly as the server will, so an earlier denial adds nothing.
	isBarePod := w.Kind == state.Pod
	isGoverned := s.Worst != nil && s.Worst.Governed
	lacksPods := w.Gated > 0 || (w.Missing > 0 && !waitsForPendingPod(w))
	if isGoverned && lacksPods && !isBarePod {
		s.Denial = d.Inventory.Denials.Of(w.Object)
		checkMissingPods(d, w, s)
	}
	return s
}

// waitsForPendingPod reports whether a StatefulSet creates its Pods in order, and one of them has no node. It then
// attempts no other Pod, so an earlier denial is not why those are missing.
func waitsForPendingPod(w *admit.Workload) bool {
	return w.Pending > 0 && slices.ContainsFunc(w.Controllers, func(t *inventory.Controller) bool { return t.Status.Strategy.Ordered })
}

// checkMissingPods reports what the Events show about the Pods that a workload lacks, unless its verdicts
// explain them.
func checkMissingPods(d *Diagnosis, w *admit.Workload, s *Summary) {
	f := Fact{Item: s.Worst, Event: s.Denial, Failure: createFailure(d.Inventory, w)}
	verdictIsUnknown := s.prediction != nil && s.prediction.Kind == VerdictUnknown

	switch {
	case s.Denied != nil: // the verdict explains the missing Pods
		return
	case s.Denial != nil:
		f.Kind = DeniedDespiteTemplate
	case w.Missing == 0 || f.Failure == "": // no creation is known to have failed
		return
	case verdictIsUnknown: // that is reported already, and may be the cause
		return
	case namesOurAdmission(f.Failure):
		f.Kind = CreateFailedEarlier
	default:
		f.Kind = CreateFailed
	}

	finding := d.addFinding(f, GroupOf(w.Object.Namespace, s.Worst.Review.Verdict), w.Object)
	finding.Workload = w.Object
}

// namesOurAdmission reports whether an error of the API server names one of our webhooks, or an admission policy
// that stands in for them during an outage.
func namesOurAdmission(failure string) bool {
	return strings.Contains(failure, ".affinity.cozystack.io") || strings.Contains(failure, "-wait-for-server'")
}

// createFailure returns a controller's message about a Pod that it could not create, or "". A message in a
// controller's status takes precedence over one in an Event.
func createFailure(in *inventory.Inventory, w *admit.Workload) string {
	var fromStatus, fromEvent string
	for _, t := range w.Controllers {
		event := in.Failures.Of(t.Object)
		if fromEvent == "" && event != nil && t.Status.Missing > 0 {
			fromEvent = event.Message
		}
		if t.Status.CreateFailure != "" {
			fromStatus = t.Status.CreateFailure
		}
	}
	return cmp.Or(fromStatus, fromEvent)
}

// summarizeVerdicts returns a Summary with the findings that the verdicts of a workload show.
func summarizeVerdicts(d *Diagnosis, w *admit.Workload) *Summary {
	// first returns a finding about the first Item that matches, or nil. Templates come before Pods.
	first := func(kind Kind, matches func(*admit.Item) bool) *Finding {
		at := slices.IndexFunc(w.Items, matches)
		if at < 0 {
			return nil
		}
		finding := d.newFinding(&Fact{Kind: kind, Item: w.Items[at]}, Group{}, w.Items[at].Object)
		finding.Workload = w.Object
		return finding
	}
	isDeniedLater := func(it *admit.Item) bool { return it.IsDenied() && !it.IsFinished() }
	isOutside := func(it *admit.Item) bool { return it.Outside && needsOnlyRestart(it) }
	mayBeOutside := func(it *admit.Item) bool {
		return it.Outdated && it.IsScheduled() && d.Cluster.UnreadNodes() != nil && needsOnlyRestart(it)
	}

	// The cause of a wait usually denies the workload's new Pods too, but it has none while the restored ones exist.
	if waiting := first(RestoreWaits, (*admit.Item).WaitsAfterRestore); waiting != nil {
		return &Summary{Denied: waiting}
	}

	// Take the most urgent denial: one that blocks the workload now, then one that affects an unfinished workload
	// later, and last one that matters only if a finished workload is created again.
	s := &Summary{Denied: first(Blocked, blocksWorkload), Tolerated: first(Tolerated, isTolerated)}
	if s.Denied == nil {
		s.Denied = cmp.Or(first(DeniedLater, isDeniedLater), first(DeniedIfRecreated, (*admit.Item).IsDenied))
		s.Outside = cmp.Or(first(Outside, isOutside), first(MayBeOutside, mayBeOutside))
	}
	return s
}

// blocksWorkload reports whether a denial keeps a workload from having the Pods that it wants. It does not
// for an idle template, or for a running Pod that no known controller would replace.
func blocksWorkload(it *admit.Item) bool {
	if it.IsPod() && !it.Gated {
		// Nothing replaces a bare Pod. If the kind of its owner may not be read, that owner is not a known controller.
		isBare := it.Workload.Object == it.Object && !fixbuilder.StandsAlone(it.PodOwners())
		return it.IsDenied() && it.ForbiddenOwner() == "" && !isBare
	}
	return it.IsDenied() && !it.IsIdle()
}

// isTolerated reports whether a Pod or template is admitted despite a violation.
// A gated Pod does not count, because it is evaluated again before it is scheduled.
func isTolerated(it *admit.Item) bool {
	isAdmitted := it.Verdict != review.Denied && it.Verdict != review.Unknown
	hasViolation := it.HasComplaint() && it.Reason != review.Gated
	return isAdmitted && hasViolation && it.ForbiddenOwner() == ""
}

// needsOnlyRestart reports whether the class of a Pod is enforced, and its verdict shows no violation.
func needsOnlyRestart(it *admit.Item) bool {
	// A violation is reported already, and its fix also moves the Pod into its class.
	hasViolation := it.HasComplaint() && it.Verdict != review.Unknown
	return it.Governed && it.Reason != review.Exempt && !hasViolation
}
