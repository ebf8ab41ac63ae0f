package state

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// ClampQuantities caps the resource quantities of a Pod, claim, LimitRange or RuntimeClass at 1e30,
// in place. No node has that much, and arithmetic on a value such as 1e999999 takes about a second
// per operation.
//
// It also sanitizes Machines and MachineQuotas, which the API server may not have validated. One
// tenant's invalid object must not break the results for everyone, so an invalid Machine is changed
// to request more than any node has, and an invalid MachineQuota to allow nothing. The returned
// findings name the invalid field.
func ClampQuantities(object any) []Finding {
	switch object := object.(type) {
	case *corev1.Pod:
		clampPod(object)
	case *corev1.PersistentVolumeClaim:
		clampLists(object.Spec.Resources.Requests, object.Spec.Resources.Limits)
	case *corev1.LimitRange:
		for _, item := range object.Spec.Limits {
			clampLists(item.Min, item.Max, item.Default, item.DefaultRequest, item.MaxLimitRequestRatio)
		}
	case *nodev1.RuntimeClass:
		if object.Overhead != nil {
			clampLists(object.Overhead.PodFixed)
		}
	case *unstructured.Unstructured:
		switch object.GroupVersionKind().GroupKind() {
		case Machine:
			return sanitizeMachine(object)
		case MachineQuota:
			return sanitizeMachineQuota(object)
		}
	}
	return nil
}

// sanitizeMachine makes an invalid Machine (a Kairon virtual machine) use up its whole node.
func sanitizeMachine(machine *unstructured.Unstructured) []Finding {
	fault := findMachineProblem(machine)
	if fault == "" {
		return nil
	}
	node, _, _ := unstructured.NestedString(machine.Object, "spec", "nodeName")
	oversized := map[string]any{"nodeName": node, "resources": map[string]any{"cpu": "1T", "memory": "1P"}}
	return replaceInvalidSpec(machine, fault, oversized)
}

// sanitizeMachineQuota makes an invalid MachineQuota allow no Machine.
func sanitizeMachineQuota(quota *unstructured.Unstructured) []Finding {
	const limit = 1e30 // the cap of ClampQuantities
	fault := findInvalidQuantity(quota, limit, "spec", "maxMachines", "maxTotalCpu", "maxTotalMemory")
	if fault == "" {
		return nil
	}
	return replaceInvalidSpec(quota, fault, map[string]any{"maxMachines": "0"})
}

// replaceInvalidSpec replaces the object's spec, and returns a finding that has the fault as its Path. The fault is
// the path of a field or the text of an error.
func replaceInvalidSpec(object *unstructured.Unstructured, fault string, spec map[string]any) []Finding {
	const maxFaultLength = 200
	object.Object["spec"] = spec
	return []Finding{{Path: bounded.Shorten(fault, maxFaultLength), Problem: Illegible}}
}

// findMachineProblem returns the path of a Machine's invalid quantity, or else the text of the error from parsing the
// Machine. It returns "" for a valid Machine.
func findMachineProblem(machine *unstructured.Unstructured) string {
	const limit = (1 << 63) / 1000 // milli-units must fit in an int64
	if path := findInvalidQuantity(machine, limit, "spec.resources", "cpu", "vcpus", "memory"); path != "" {
		return path
	}

	text, err := machine.MarshalJSON()
	if err == nil {
		_, _, err = placement.FromObject(text, placement.Copies{})
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

// findInvalidQuantity returns the path of the first named field of parent that is set but is not a
// quantity below the limit, or "" if there is none.
func findInvalidQuantity(object *unstructured.Unstructured, limit float64, parent string, names ...string) string {
	for _, name := range names {
		value, _, err := unstructured.NestedFieldNoCopy(object.Object, append(strings.Split(parent, "."), name)...)
		invalid := value != nil && !isQuantityBelow(fmt.Sprint(value), limit)
		if err != nil || invalid {
			return parent + "." + name
		}
	}
	return ""
}

// isQuantityBelow reports whether text is a valid quantity whose absolute value is less than below.
func isQuantityBelow(text string, below float64) bool {
	if bounded.IsExpensiveQuantity(text) {
		return false
	}
	amount, err := resource.ParseQuantity(strings.TrimSpace(text))
	size := amount.AsApproximateFloat64()
	return err == nil && max(size, -size) < below
}

func clampPod(pod *corev1.Pod) {
	clampRequirements := func(requirements *corev1.ResourceRequirements) {
		if requirements != nil {
			clampLists(requirements.Requests, requirements.Limits)
		}
	}

	clampLists(pod.Spec.Overhead, pod.Status.AllocatedResources)
	clampRequirements(pod.Spec.Resources)
	clampRequirements(pod.Status.Resources)

	for _, containers := range [][]corev1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for i := range containers {
			clampRequirements(&containers[i].Resources)
		}
	}
	for _, statuses := range [][]corev1.ContainerStatus{pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses} {
		for i := range statuses {
			clampLists(statuses[i].AllocatedResources)
			clampRequirements(statuses[i].Resources)
		}
	}
}

func clampLists(lists ...corev1.ResourceList) {
	for _, list := range lists {
		for name, amount := range list {
			if placement.IsHugeQuantity(&amount) {
				list[name] = *resource.NewScaledQuantity(int64(amount.Sign()), 30) // 1e30 or -1e30
			}
		}
	}
}
