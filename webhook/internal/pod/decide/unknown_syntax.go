package decide

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// UnknownSyntax returns the field of the Pod whose unknown syntax may be the cause of all its violations, or "". The
// rules assume the worst of node affinity or a toleration that this build cannot read.
//
// An unknown operator or field of a node affinity matches every node. An unknown operator of a toleration tolerates
// every value of its key, and an unknown field of a toleration tolerates every taint. New fields elsewhere in a Pod
// are not detected.
func UnknownSyntax(d *gather.Description, violations []Violation) (field string) {
	isCertain := func(v Violation) bool {
		return v.Rule != OutsideClass && v.Rule != OutsideAllowed && v.Rule != ReservedTaint
	}
	if len(violations) == 0 || slices.ContainsFunc(violations, isCertain) {
		return ""
	}
	if d.Pod.Spec.HasUnknownAffinity() {
		return affinityclass.NodeAffinityField
	}

	tolerations := d.Pod.Spec.Tolerations
	isAboutConstraints := slices.ContainsFunc(violations, func(v Violation) bool { return v.Rule != ReservedTaint })
	if isAboutConstraints || !slices.ContainsFunc(tolerations, decoded.IsUnknownToleration) {
		return ""
	}
	if known := slices.DeleteFunc(slices.Clone(tolerations), decoded.IsUnknownToleration); len(ReachedReservations(d, known)) > 0 {
		return ""
	}
	return affinityclass.TolerationsField
}
