package podmodel

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
)

// systemPriorities are the PriorityClasses that every cluster has.
var systemPriorities = map[string]int32{"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}

// applyPriorityClass models the Priority admission plugin. An unread global default is not
// reported, because a priority alone rules out no node.
func applyPriorityClass(pod *corev1.Pod, from Source) error {
	spec := &pod.Spec
	if pod.UID != "" && spec.Priority != nil {
		return nil
	}
	classes, err := from.PriorityClasses()
	class := findPriorityClass(classes, spec.PriorityClassName)
	switch {
	case class != nil:
	case err != nil && spec.PriorityClassName != "":
		return errUnread
	case err != nil:
		return nil
	case spec.PriorityClassName != "":
		return fmt.Errorf("PriorityClass %s does not exist", spec.PriorityClassName)
	default:
		class = &schedulingv1.PriorityClass{}
	}
	if spec.Priority != nil && *spec.Priority != class.Value {
		return fmt.Errorf("spec.priority is %d, but its PriorityClass gives %d; remove it and set spec.priorityClassName", *spec.Priority, class.Value)
	}
	policy := corev1.PreemptLowerPriority
	if class.PreemptionPolicy != nil {
		policy = *class.PreemptionPolicy
	}
	if spec.PreemptionPolicy != nil && *spec.PreemptionPolicy != policy {
		return fmt.Errorf("spec.preemptionPolicy is %s, but its PriorityClass gives %s; remove it", *spec.PreemptionPolicy, policy)
	}
	spec.PriorityClassName, spec.Priority, spec.PreemptionPolicy = class.Name, new(class.Value), &policy
	return nil
}

// findPriorityClass returns the named class or, without a name, the lowest global default.
func findPriorityClass(classes []*schedulingv1.PriorityClass, name string) (found *schedulingv1.PriorityClass) {
	for _, class := range classes {
		if class.Name == name || name == "" && class.GlobalDefault && (found == nil || class.Value < found.Value) {
			found = class
		}
	}
	if value, builtIn := systemPriorities[name]; builtIn && found == nil {
		found = &schedulingv1.PriorityClass{Value: value}
		found.Name = name
	}
	return found
}
