package compare

import (
	"cmp"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/webhook/review"
)

// newlyPending explains why a new Pod would stay Pending. It returns "" unless the change is the cause.
func (c *Change) newlyPending() string {
	if !c.Causes(diagnose.ResultPending) {
		return ""
	}
	return c.After.Pending
}

// Headline says what the change does to the object, such as "would stay Pending if recreated". It continues a sentence
// whose subject is one or more objects, and leaves out what stays the same.
func (c *Change) Headline() string {
	var parts []string
	if c.Before.Verdict == review.Unknown || c.After.Verdict == review.Unknown {
		parts = append(parts, "could not be evaluated")
	}
	if found := c.effectsOnRunningPod(); found != nil {
		parts = append(parts, "would "+strings.Join(found, " and would "))
	}
	if found := c.effectsOnNewPod(); found != nil {
		parts = append(parts, "would "+strings.Join(found, " and would ")+" if recreated")
	}
	text := cmp.Or(strings.Join(parts, ", and "), "would be affected")

	if c.Creator != "" {
		text += ", provided that the creator is " + c.Creator
	}
	if len(c.Unless) > 0 {
		text += ", unless the creator is " + bounded.JoinTruncated(c.Unless, advise.MaxNames, len(c.Unless))
	}
	return text
}

// effects collects verb phrases that follow "would".
type effects []string

// addIfChanged adds the phrase if a condition starts to hold, and its negation if the condition ends.
func (e *effects) addIfChanged(was, is bool, phrase string) {
	switch {
	case is && !was:
		*e = append(*e, phrase)
	case was && !is:
		*e = append(*e, "no longer "+phrase)
	}
}

// effectsOnRunningPod lists what changes for an existing Pod without a restart.
func (c *Change) effectsOnRunningPod() (found effects) {
	before, after := &c.Before, &c.After
	if after.Evicted != "" {
		found = append(found, "be evicted")
	}
	found.addIfChanged(before.Outside, after.Outside, "be outside the class")
	if after.Mismatch != "" {
		found = append(found, "no longer match the node")
	}

	reserved := cmp.Or(after.Reserved, before.Reserved)
	found.addIfChanged(before.Reserved == reserved && reserved != "", after.Reserved != "", "be on a node reserved for "+reserved)
	found.addIfChanged(before.Stale != "", after.Stale != "", "be able to start on forbidden nodes")
	return found
}

// effectsOnNewPod lists what changes in the admission and the scheduling of a recreated Pod.
func (c *Change) effectsOnNewPod() (found effects) {
	before, after := &c.Before, &c.After

	isEvaluated := before.Verdict != review.Unknown && after.Verdict != review.Unknown
	if was, is := before.describeVerdict(), after.describeVerdict(); isEvaluated && is != was {
		if is == "" {
			found = append(found, "no longer be "+was)
		} else {
			found = append(found, "be "+is)
		}
	}

	// A denied Pod gets no class.
	switch changesClass := before.ChangesClass(after); {
	case after.Verdict == review.Denied || !isEvaluated:
	case changesClass && before.Class == "":
		found = append(found, "get class "+after.Class)
	case changesClass && after.Class == "":
		found = append(found, "lose class "+before.Class)
	case changesClass:
		found = append(found, "move from class "+before.Class+" to "+after.Class)
	case after.Prefers != before.Prefers && after.Prefers != "":
		found = append(found, "prefer class "+after.Prefers)
	default:
		found.addIfChanged(before.Injected, after.Injected, "get node constraints by injection")
	}

	isPending := after.Pending != ""
	wasPendingAnyway := before.Pending != "" && c.newlyPending() == ""
	stopped := before
	if isPending {
		stopped = after
	}
	found.addIfChanged(wasPendingAnyway, isPending, stopped.DescribeStop())
	found.addIfChanged(before.Preempts != "", after.Preempts != "", "preempt other Pods")
	if after.Unknown != "" && isEvaluated {
		found = append(found, "possibly stay Pending")
	}
	if after.Capacity != "" {
		found = append(found, "possibly lack room")
	}
	return found
}

// describeVerdict returns the words that follow "be" for a violation or an exemption, and otherwise "".
func (a *Assessment) describeVerdict() string {
	reason := " (" + string(a.Reason) + ")"
	switch rank := a.rank(); {
	case a.Verdict == review.Denied:
		return "denied" + reason
	case rank == review.RankWarned:
		return "admitted with a warning" + reason
	case rank == review.RankAudited:
		return "admitted with a recorded violation" + reason
	case a.Reason == review.Exempt:
		return "exempt"
	}
	return ""
}
