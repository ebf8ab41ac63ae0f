package state

import (
	"cmp"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file applies changes of nodes, Pods and other objects that affect scheduling to the State. The methods
// that take one object or name are called with placementMu held. placeDeferredNodes takes the lock itself.

// unfinishedPodsSelector selects the Pods that use node resources. When a Pod finishes, a watch
// with this selector reports it as deleted.
const unfinishedPodsSelector = "status.phase!=Succeeded,status.phase!=Failed"

// isRelevantPod reports whether a Pod is scheduled, unfinished and, for TagsOnly, tagged. The field
// selector is not enough, because files are not filtered and a watch can lag.
func isRelevantPod(options Options, object client.Object) bool {
	pod, ok := object.(*corev1.Pod)
	if !ok || pod.Spec.NodeName == "" {
		return false
	}
	if pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
		return false
	}
	return options.Extent != TagsOnly || len(binaryaffinity.TagsOf(pod.Labels)) > 0
}

// setNode adds a node to the placement snapshot, unless that is left to placeDeferredNodes.
func (s *State) setNode(node *corev1.Node) error {
	if !s.nodesDeferred.Load() {
		s.placement.SetNode(node)
	}
	return nil
}

// placeDeferredNodes adds the nodes to the placement snapshot when that is first used. A State that serves no
// previews rarely needs them there, so setNode skips them until then. Meanwhile the State stores the nodes only
// as whole objects (see Options.Whole), and placeDeferredNodes reads them from there.
func (s *State) placeDeferredNodes() {
	if !s.nodesDeferred.Load() {
		return
	}

	s.placementMu.Lock()
	defer s.placementMu.Unlock()
	if !s.nodesDeferred.Load() {
		return // another goroutine has done it
	}
	for _, node := range Objects[*corev1.Node](s, Node) {
		s.placement.SetNode(node)
	}
	s.nodesDeferred.Store(false)
}

func (s *State) removeNode(name types.NamespacedName) { s.placement.RemoveNode(name.Name) }

// placeNamespace gives the placement snapshot the labels of a namespace, which Pod affinity can select.
func (s *State) placeNamespace(object client.Object) error {
	if namespace, ok := object.(*corev1.Namespace); ok {
		s.placement.SetNamespace(namespace)
	}
	return nil
}

func (s *State) setPod(pod *corev1.Pod) error {
	if !isRelevantPod(s.options, pod) {
		s.placement.RemovePod(client.ObjectKeyFromObject(pod))
		return nil
	}
	s.placement.SetPod(pod)
	return nil
}

func (s *State) removePod(name types.NamespacedName) { s.placement.RemovePod(name) }

func (s *State) setMachine(machine *unstructured.Unstructured) error {
	text, err := machine.MarshalJSON()
	if err != nil {
		return err
	}
	return s.placement.SetMachine(text)
}

func (s *State) removeMachine(name types.NamespacedName) { s.placement.RemoveMachine(name) }

// machineQuota holds the fields of a MachineQuota's spec, which are the same in all versions. An
// omitted field means no limit.
type machineQuota struct {
	Machines *resource.Quantity `json:"maxMachines"`
	CPU      *resource.Quantity `json:"maxTotalCpu"`
	Memory   *resource.Quantity `json:"maxTotalMemory"`
}

func (s *State) setMachineQuota(object *unstructured.Unstructured) error {
	spec, _, err := unstructured.NestedMap(object.Object, "spec")
	if err != nil {
		return err
	}
	var quota machineQuota
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(spec, &quota); err != nil {
		return fmt.Errorf("spec: %w", err)
	}

	limits := map[corev1.ResourceName]*resource.Quantity{
		"machines":            quota.Machines,
		corev1.ResourceCPU:    quota.CPU,
		corev1.ResourceMemory: quota.Memory,
	}
	hard := corev1.ResourceList{}
	for name, limit := range limits {
		if limit != nil {
			hard[name] = *limit
		}
	}

	namespace := cmp.Or(object.GetNamespace(), corev1.NamespaceDefault)
	s.placement.SetMachineQuota(placement.MachineQuota{Namespace: namespace, Name: object.GetName(), Hard: hard})
	return nil
}

func (s *State) removeMachineQuota(name types.NamespacedName) {
	s.placement.Remove(placement.MachineQuotas, name)
}
