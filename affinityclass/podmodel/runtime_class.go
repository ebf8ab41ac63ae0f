package podmodel

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	"k8s.io/apimachinery/pkg/api/equality"
)

// applyRuntimeClass models the RuntimeClass admission plugin of Kubernetes v1.37 (setOverhead and setScheduling in
// plugin/pkg/admission/runtimeclass).
func applyRuntimeClass(pod *corev1.Pod, from Source) error {
	spec := &pod.Spec
	class, err := from.RuntimeClass(*spec.RuntimeClassName)
	// A Source can return the class together with an error about other objects. The class is then used.
	switch {
	case class == nil && err != nil:
		return errUnread
	case class == nil:
		return fmt.Errorf("RuntimeClass %s does not exist", *spec.RuntimeClassName)
	}

	var overhead corev1.ResourceList
	if class.Overhead != nil {
		overhead = class.Overhead.PodFixed.DeepCopy()
	}
	// An author may not set another overhead than that of the class. A Pod that was admitted before got its value
	// from that admission, and not from its author, so the value is simply replaced.
	setByAuthor := !wasAdmitted(pod) && len(spec.Overhead) > 0
	if setByAuthor && !equality.Semantic.DeepEqual(spec.Overhead, overhead) {
		return errors.New("spec.overhead differs from that of RuntimeClass " + class.Name + "; remove it")
	}
	spec.Overhead = overhead

	spec.NodeSelector, spec.Tolerations, err = MergeScheduling(spec.NodeSelector, spec.Tolerations, class)
	return err
}

// MergeScheduling returns a Pod's node selector and tolerations with those of a RuntimeClass added.
// It does not modify its arguments. If the selectors conflict, the API server rejects the Pod:
// MergeScheduling then returns the arguments and an error.
func MergeScheduling(selector map[string]string, tolerations []corev1.Toleration, class *nodev1.RuntimeClass) (map[string]string, []corev1.Toleration, error) {
	scheduling := class.Scheduling
	if scheduling == nil {
		return selector, tolerations, nil
	}

	for _, key := range slices.Sorted(maps.Keys(scheduling.NodeSelector)) {
		if own, set := selector[key]; set && own != scheduling.NodeSelector[key] {
			return selector, tolerations, fmt.Errorf("nodeSelector %s=%s conflicts with %s=%s of RuntimeClass %s", key, own, key, scheduling.NodeSelector[key], class.Name)
		}
	}
	if len(scheduling.NodeSelector) > 0 {
		merged := maps.Clone(scheduling.NodeSelector)
		maps.Copy(merged, selector)
		selector = merged
	}

	for _, added := range scheduling.Tolerations {
		if !slices.ContainsFunc(tolerations, func(own corev1.Toleration) bool { return equality.Semantic.DeepEqual(own, added) }) {
			tolerations = append(slices.Clip(tolerations), added) // Clip keeps append out of the caller's array
		}
	}
	return selector, tolerations, nil
}
