package podmodel

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
)

// systemPriorities are the PriorityClasses that every cluster has.
var systemPriorities = map[string]int32{"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}

// missingPriorityClassError is the name of a PriorityClass that does not exist.
type missingPriorityClassError string

func (e missingPriorityClassError) Error() string {
	return "PriorityClass " + string(e) + " does not exist"
}

// applyPriorityClass models the Priority admission plugin of Kubernetes v1.37 (admitPod in
// plugin/pkg/admission/priority). An unread global default is not reported, because a priority alone rules out no node.
func applyPriorityClass(pod *corev1.Pod, from Source) error {
	spec := &pod.Spec
	if wasAdmitted(pod) && spec.Priority != nil {
		return nil // the plugin has already run for this stored Pod
	}

	// After an error the list may be incomplete, which matters only if the class is not in it.
	classes, err := from.PriorityClasses()
	class := findPriorityClass(classes, spec.PriorityClassName)
	if class == nil {
		namesClass := spec.PriorityClassName != ""
		switch {
		case namesClass && err != nil:
			return errUnread // the class may exist
		case namesClass:
			return missingPriorityClassError(spec.PriorityClassName)
		case err != nil:
			return nil // there may be a global default, so leave the priority unset
		}
		class = &schedulingv1.PriorityClass{} // without a global default, the priority is 0
	}

	// A Pod may repeat the values of its class, but not contradict them.
	policy := corev1.PreemptLowerPriority
	if class.PreemptionPolicy != nil {
		policy = *class.PreemptionPolicy
	}
	if spec.Priority != nil && *spec.Priority != class.Value {
		return fmt.Errorf("spec.priority is %d, but its PriorityClass gives %d; remove it and set spec.priorityClassName", *spec.Priority, class.Value)
	}
	if spec.PreemptionPolicy != nil && *spec.PreemptionPolicy != policy {
		return fmt.Errorf("spec.preemptionPolicy is %s, but its PriorityClass gives %s; remove it", *spec.PreemptionPolicy, policy)
	}

	spec.PriorityClassName = class.Name
	spec.Priority = new(class.Value)
	spec.PreemptionPolicy = &policy
	return nil
}

// findPriorityClass returns the named class, or nil. Without a name it returns the global default. If there are
// several defaults, the one with the lowest value applies.
func findPriorityClass(classes []*schedulingv1.PriorityClass, name string) *schedulingv1.PriorityClass {
	var found *schedulingv1.PriorityClass
	for _, class := range classes {
		isLowestDefault := name == "" && class.GlobalDefault && (found == nil || class.Value < found.Value)
		if class.Name == name || isLowestDefault {
			found = class
		}
	}

	if value, builtIn := systemPriorities[name]; builtIn && found == nil {
		found = &schedulingv1.PriorityClass{Value: value}
		found.Name = name
	}
	return found
}
