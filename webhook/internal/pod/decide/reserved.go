package decide

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// The rule for reserved nodes: a Pod must not reach the nodes of an exclusive class that its namespace is not
// granted. Those nodes are tainted, so it can reach them only with a toleration, or by naming one of them,
// which pinned.go covers.

// checkGrant returns a violation for each exclusive class that the Pod has without a grant. violated
// lists the classes that the Pod does not satisfy.
//
// A class from an annotation or a default is always reported. A class from the Pod's release is reported only if the
// Pod violates it: the class is not injected without a grant, so the missing grant explains that violation. A Pod that
// selects the nodes of that class itself still needs a toleration to reach them, which checkTolerations reports.
func checkGrant(d *gather.Description, violated []*affinityclass.Class) (violations []Violation) {
	for _, name := range d.Classes.Names {
		if !d.NamespacePolicy.Allows(name) {
			continue // the rule of allowed classes reports it
		}

		// d.Forbidden lists the annotated and default classes that the namespace may not use. The list of allowed classes
		// permits this name, so the cause can only be a missing grant.
		requestedWithoutGrant := slices.Contains(d.Forbidden, name)
		// A forbidden class is never checked, so only a release's class can be both violated and not granted.
		violatedWithoutGrant := slices.ContainsFunc(violated, func(class *affinityclass.Class) bool {
			return class.Name() == name && !d.MayUse(class)
		})
		if requestedWithoutGrant || violatedWithoutGrant {
			violations = append(violations, Violation{Rule: ReservedClass, Class: name})
		}
	}
	return violations
}

// checkTolerations returns a violation for each reserved class whose taint one of the tolerations
// tolerates, unless the Pod's constraints provably avoid its nodes.
func checkTolerations(d *gather.Description, constraints *affinityclass.Checker, tolerations []corev1.Toleration) (violations []Violation) {
	for _, class := range d.Reserved {
		if slices.Contains(d.Forbidden, class.Name()) {
			continue // the Pod names the class, which is already a violation
		}
		if proof, intrudes := constraints.ReachesReserved(class, tolerations); intrudes {
			violations = append(violations, Violation{Rule: ReservedTaint, Class: class.Name(), Proof: proof})
		}
	}
	return violations
}

// isSkippedAgentTemplate reports whether d is the template of a node agent whose Pods the API server does not send to
// the server. No reservation applies to those Pods, so a warning about one would be a false alarm.
func isSkippedAgentTemplate(d *gather.Description) bool {
	if !d.IsDaemonSetTemplate() || !d.Pod.MayBeNodeAgent() {
		return false
	}
	namespace, _ := d.Policy.Namespace(d.Namespace)
	return namespace.Unlabelled
}

// ReachedReservations returns the ReservedTaint violations that the Pod would have with these tolerations.
func ReachedReservations(d *gather.Description, tolerations []corev1.Toleration) []Violation {
	constraints := affinityclass.NewChecker(d.Pod.Spec.Constraints)
	return checkTolerations(d, &constraints, tolerations)
}

// AddedTolerations decides on an update that adds tolerations to a Pod.
func AddedTolerations(d *gather.Description, added []corev1.Toleration) Decision {
	if d.PolicyErr != nil {
		return enforce(d, baseMode(d), policyUnreadable(d.PolicyErr))
	}
	if violations := ReachedReservations(d, added); len(violations) > 0 {
		return enforce(d, baseMode(d), Finding{Kind: verdict.Denied, Reason: verdict.ClassReserved, Action: v1alpha1.Deny, Violations: violations})
	}
	return asDecision(Finding{Kind: verdict.NotGoverned, Reason: verdict.Unchanged})
}
