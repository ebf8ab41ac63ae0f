package decide

import (
	"cmp"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// The rule for binary affinity, whose tags attract or repel other Pods: the annotation must be valid, the
// Pod must have the affinity terms for it, and its required tags must leave it a node. The rule needs no
// class or release, and no mode, class action or exemption relaxes it.

// BinaryValue denies a Pod whose annotation is invalid, or that lacks the terms for it. It needs no policy.
func BinaryValue(d *gather.Description) (decision Decision, denied bool) {
	if len(d.BinaryErrors) > 0 {
		return asDecision(Finding{Kind: verdict.Denied, Reason: verdict.BinaryMalformed}), true
	}

	// The mutating webhook adds the terms to Pods, and not to templates. If a Pod lacks them, that webhook was
	// not called or another one removed them. The Pod is not at fault, so the verdict is Unknown.
	if d.Template == nil && !LostTerms(d).Empty() {
		return asDecision(Finding{Kind: verdict.Unknown, Reason: verdict.BinaryLost}), true
	}
	return Decision{}, false
}

// LostTerms returns the part of the Pod's binary affinity annotation for which it has no affinity terms.
func LostTerms(d *gather.Description) binaryaffinity.Value {
	return binaryaffinity.Missing(d.Binary.Value, d.Pod.Spec.Affinity.ToPods())
}

// BinaryChange decides on an update of the annotation. The new value must be valid, and has no effect: the
// Pod keeps the terms that it was created with.
func BinaryChange(d *gather.Description) Decision {
	if len(d.BinaryErrors) > 0 {
		return asDecision(Finding{Kind: verdict.Denied, Reason: verdict.BinaryMalformed})
	}
	return asDecision(Finding{Kind: verdict.Allowed, Reason: verdict.BinaryChanged})
}

// UnmetRequirement describes required tags that leave a Pod no node, or that could not be checked.
type UnmetRequirement struct {
	Reason     verdict.Reason
	Neighbours *gather.Neighbours // nil if Err is set
	Err        error
	// Tolerated is set if the Pod is admitted with a warning.
	Tolerated bool
}

// Requirement revises the decision on an admitted Pod if its required tags leave it no node, or could not be checked.
// found and err are the results of gather.Reads.Neighbours, and both are nil if there was nothing to check. A lack of
// resources is never a reason to deny.
func Requirement(d *gather.Description, decision Decision, found *gather.Neighbours, err error) Decision {
	var unmet Finding
	switch {
	case apierrors.IsForbidden(err):
		unmet = Finding{Kind: verdict.Unknown, Reason: verdict.NeighboursForbidden}
	case err != nil:
		unmet = Finding{Kind: verdict.Unknown, Reason: verdict.NeighboursUnreadable}
	case found != nil && found.Broken: // no node satisfies the required tags
		unmet = Finding{Kind: verdict.Denied, Reason: verdict.RequireUnsatisfied}
	default:
		return decision
	}

	action := cmp.Or(d.Settings.UnsatisfiableRequire, v1alpha1.Deny)
	// A gated Pod is tolerated because it is checked again when its last gate is removed.
	tolerated := action == v1alpha1.Warn || d.Gated()
	decision.Unmet = &UnmetRequirement{Reason: unmet.Reason, Neighbours: found, Err: err, Tolerated: tolerated}
	if tolerated {
		return decision
	}

	decision.Kind = unmet.Kind
	decision.Reason = unmet.Reason
	decision.Action = action
	return decision
}
