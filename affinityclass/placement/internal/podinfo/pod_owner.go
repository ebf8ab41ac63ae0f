package podinfo

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// This file derives scheduling inputs from the workload that owns a Pod: the selector for default
// topology spreading, and the identity of a DaemonSet's Pod.

// defaultSpreadSelector infers the controller's selector from a Pod, for default topology
// spreading. It uses pod-template-hash if present, and otherwise the labels that come from the
// template. It returns nil if kube-scheduler does not spread Pods by this kind of controller.
// Source: DefaultSelector of kube-scheduler's package helper, v1.37.2, which reads the controller instead.
func defaultSpreadSelector(pod *v1.Pod) labels.Selector {
	spreadingKinds := []string{"v1 ReplicationController", "apps/v1 ReplicaSet", "apps/v1 StatefulSet"}
	owner := metav1.GetControllerOfNoCopy(pod)
	if owner == nil || !slices.Contains(spreadingKinds, owner.APIVersion+" "+owner.Kind) {
		return nil
	}

	const hashLabel = "pod-template-hash"
	if hash, ok := pod.Labels[hashLabel]; ok {
		return labels.SelectorFromSet(labels.Set{hashLabel: hash})
	}

	fromTemplate := maps.Clone(pod.Labels)
	for _, addedByController := range []string{"statefulset.kubernetes.io/pod-name", "apps.kubernetes.io/pod-index", "controller-revision-hash"} {
		delete(fromTemplate, addedByController)
	}
	// The admission plugin PodTopologyLabels copies these from the node when the Pod is bound.
	delete(fromTemplate, v1.LabelTopologyZone)
	delete(fromTemplate, v1.LabelTopologyRegion)
	return labels.SelectorFromSet(fromTemplate)
}

// spreadSelector returns the workload's selector. It returns nil if the selector is invalid or is
// not used for default spreading.
func (w *Workload) spreadSelector() labels.Selector {
	if len(w.Spec.Selector) == 0 {
		return nil
	}
	switch w.Kind {
	case "ReplicationController":
		var set labels.Set
		if json.Unmarshal(w.Spec.Selector, &set) == nil {
			return labels.SelectorFromSet(set)
		}
	case "ReplicaSet", "StatefulSet": // not Deployment: its Pods spread by the selector of their ReplicaSet
		var raw metav1.LabelSelector
		if json.Unmarshal(w.Spec.Selector, &raw) == nil {
			if selector, err := metav1.LabelSelectorAsSelector(&raw); err == nil {
				return selector
			}
		}
	}
	return nil
}

// Daemon identifies a DaemonSet's Pod on one node. A new Pod with the same Daemon replaces the
// existing one, whatever its name.
type Daemon struct{ Namespace, Set, Node string }

// AnyNode is the Node of a Daemon that stands for all nodes.
const AnyNode = ""

// DaemonOf returns the Daemon of a scheduled Pod, and whether an apps DaemonSet controls the Pod. A
// kind with that name in another group need not run one Pod per node.
func DaemonOf(object *v1.Pod) (Daemon, bool) {
	owner := metav1.GetControllerOfNoCopy(object)
	if owner == nil || owner.Kind != "DaemonSet" || !strings.HasPrefix(owner.APIVersion, "apps/") {
		return Daemon{}, false
	}
	return Daemon{object.Namespace, owner.Name, object.Spec.NodeName}, true
}
