package decide

import (
	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// The class rule: every node that a Pod's constraints allow must be in each of its classes.

type classResult struct {
	violations []Violation            // one class may have several
	violated   []*affinityclass.Class // the classes that have at least one violation
	changing   bool                   // a class change is in progress, and the Pod still satisfies only the previous class
}

// checkClasses applies the class rule. A Pod that belongs to several releases must satisfy all their classes.
func checkClasses(d *gather.Description, constraints *affinityclass.Checker) (result classResult) {
	for _, class := range d.Compiled {
		proofs := constraints.Violations(class) // one for each requirement of the class that the Pod does not guarantee
		if len(proofs) == 0 {
			continue
		}
		if satisfiesFormer(d, constraints, class) {
			result.changing = true
			continue
		}

		result.violated = append(result.violated, class)
		for _, proof := range proofs {
			result.violations = append(result.violations, Violation{Rule: OutsideClass, Class: class.Name(), Proof: proof})
		}
	}
	return result
}

// satisfiesFormer reports whether the Pod satisfies a previous class while a class change is not finished.
// A release's label changes before its chart is rendered again.
func satisfiesFormer(d *gather.Description, constraints *affinityclass.Checker, class *affinityclass.Class) bool {
	for _, name := range d.Classes.Former[class.Name()] {
		if name == policy.NoneBefore {
			return true // the Pod had no class before, so any constraints will do
		}

		// A previous class that is missing or invalid cannot be satisfied.
		former, err := d.Policy.Class(name)
		if err == nil && len(constraints.Violations(former)) == 0 {
			return true
		}
	}
	return false
}

func strictestAction(classes []*affinityclass.Class) v1alpha1.EnforcementAction {
	action := v1alpha1.Audit
	for _, class := range classes {
		switch class.Action() {
		case v1alpha1.Deny:
			return v1alpha1.Deny
		case v1alpha1.Warn:
			action = v1alpha1.Warn
		}
	}
	return action
}

// Contradictory reports whether two of the classes have no node in common.
func Contradictory(classes []*affinityclass.Class) bool {
	for i, class := range classes {
		for _, other := range classes[i+1:] {
			if class.Contradicts(other) {
				return true
			}
		}
	}
	return false
}
