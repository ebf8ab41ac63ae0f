// Package decide is the second stage of a Pod review. It turns a gather.Description into a Decision, and is
// the only package that determines whether a Pod is admitted. For an unresolved owner, package review calls it
// once for each possible owner. It writes no message, and its only read is the pinned node, through
// Description.Lookups.
//
// [Pod] has two steps. check applies the rules, each in a file of its own, and returns a Finding. enforce
// then applies exemptions, the mode and scheduling gates. Binary affinity is outside of both, because
// exemptions and modes do not relax it.
package decide

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/internal/verdict"
)

// Pod decides on a new Pod, a template, or a Pod that loses its last scheduling gate.
func Pod(d *gather.Description) Decision { return enforce(d, check(d)) }

// check applies the placement rules. It knows nothing of exemptions and modes.
func check(d *gather.Description) Finding {
	if finding, found := findObstacle(d); found {
		return finding
	}

	// The first three rules are proofs about the Pod's constraints. They share one work limit, and a proof
	// that exceeds it is a violation.
	constraints := affinityclass.Ask(d.Pod.Spec.Constraints)
	class := checkClasses(d, &constraints)
	fence := checkFence(d, &constraints, class.violated)
	reserved := append(checkEntitlement(d, class.violated), checkTolerations(d, &constraints, d.Pod.Spec.Tolerations)...)
	proven := len(class.violations)+len(fence)+len(reserved) == 0
	pinned := checkPinnedNode(d, proven)

	// A class sets the action for its own violations only. Leaving the fence or reaching reserved nodes is
	// always Deny.
	f := Finding{Kind: verdict.Denied, Action: v1alpha1.Deny, Violations: slices.Concat(fence, reserved, class.violations)}
	onlyClasses := len(fence)+len(reserved) == 0
	// A Pod that names a reserved class is not injected, so it leaves the fence too. The name is the cause.
	namesReserved := len(reserved) > 0 && reserved[0].Rule == ReservedClass
	switch {
	case pinned != nil:
		if onlyClasses && pinned.fit.Open {
			f.Action = strictestAction(slices.Concat(class.violated, pinned.fit.Outside))
		}
		return pinned.finding(d, f.Action)
	case proven, provenByNode(d):
		return satisfied(d, class.changing)
	case len(fence) > 0 && !namesReserved:
		f.Reason = verdict.FenceBroken
	case len(reserved) > 0:
		f.Reason = verdict.ClassReserved
	case Contradictory(d.Compiled):
		f.Reason, f.Action = verdict.ClassesConflict, strictestAction(class.violated)
	default:
		f.Reason, f.Action = verdict.ContractBroken, strictestAction(class.violated)
	}
	return f
}

// satisfied is the finding for a Pod without violations.
func satisfied(d *gather.Description, changing bool) Finding {
	switch {
	case changing:
		return Finding{Kind: verdict.Allowed, Reason: verdict.ClassChanging, Action: strictestAction(d.Compiled)}
	case len(d.Compiled) > 0:
		return Finding{Kind: verdict.Allowed, Reason: verdict.ContractKept, Action: strictestAction(d.Compiled)}
	case d.Tenancy.Restricted:
		return Finding{Kind: verdict.Allowed, Reason: verdict.FenceKept}
	case len(d.Owners.Branches) > 0:
		return Finding{Kind: verdict.NotGoverned, Reason: verdict.NoClass}
	}
	return Finding{Kind: verdict.NotGoverned, Reason: verdict.NoRelease}
}

// Mirror admits the mirror of a static Pod, which the kubelet runs whatever admission says.
func Mirror() Decision {
	return unrelaxed(Finding{Kind: verdict.NotGoverned, Reason: verdict.MirrorPod})
}
