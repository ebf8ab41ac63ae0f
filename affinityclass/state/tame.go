package state

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Tame has a Pod or a claim that is read whole ask for 1e30 where it asks for more. No node has
// either, and each sum with 1e999999 takes a second.
func Tame(object any) {
	switch object := object.(type) {
	case *corev1.Pod:
		tamePod(object)
	case *corev1.PersistentVolumeClaim:
		tame(object.Spec.Resources.Requests, object.Spec.Resources.Limits)
	case *unstructured.Unstructured:
		switch object.GroupVersionKind().GroupKind() {
		case Machine: // more than any node has
			tameTexts(object, "1T", []string{"spec", "resources"}, "cpu", "vcpus")
			tameTexts(object, "1P", []string{"spec", "resources"}, "memory")
		case MachineQuota:
			tameTexts(object, "0", []string{"spec"}, "maxMachines", "maxTotalCpu", "maxTotalMemory")
		}
	}
}

// tameTexts puts the worst in the place of quantities that cannot be read. Those of a custom resource
// are texts to the API server, and one tenant's must not end the answers about all.
func tameTexts(object *unstructured.Unstructured, worst string, path []string, names ...string) {
	found, _, _ := unstructured.NestedFieldNoCopy(object.Object, path...)
	fields, _ := found.(map[string]any)
	for _, name := range names {
		if text, ok := fields[name].(string); ok && !isQuantity(text) {
			fields[name] = worst
		}
	}
}

func isQuantity(text string) bool {
	if bounded.Dear(text) {
		return false
	}
	_, err := resource.ParseQuantity(strings.TrimSpace(text))
	return err == nil
}

func tamePod(pod *corev1.Pod) {
	both := func(of *corev1.ResourceRequirements) {
		if of != nil {
			tame(of.Requests, of.Limits)
		}
	}
	tame(pod.Spec.Overhead, pod.Status.AllocatedResources)
	both(pod.Spec.Resources)
	both(pod.Status.Resources)
	for _, containers := range [][]corev1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for i := range containers {
			both(&containers[i].Resources)
		}
	}
	for _, statuses := range [][]corev1.ContainerStatus{pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses} {
		for i := range statuses {
			tame(statuses[i].AllocatedResources)
			both(statuses[i].Resources)
		}
	}
}

func tame(lists ...corev1.ResourceList) {
	for _, list := range lists {
		for name, amount := range list {
			if placement.Vast(&amount) {
				list[name] = *resource.NewScaledQuantity(int64(amount.Sign()), 30)
			}
		}
	}
}
