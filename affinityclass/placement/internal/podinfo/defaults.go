package podinfo

import (
	"cmp"
	"slices"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
)

// This file applies the API server's defaults to a Pod that has not been created yet.

// AdmitFunc modifies a new Pod as admission would. See podmodel.Admit.
type AdmitFunc func(*v1.Pod) podmodel.Result

// FromNewPod builds the PodInfo of a Pod that has not been stored yet, applying the API server's
// defaults and then admit, which may be nil. It takes ownership of pod and modifies it.
func FromNewPod(pod *v1.Pod, admit AdmitFunc) (*PodInfo, error) {
	pod.Namespace = cmp.Or(pod.Namespace, metav1.NamespaceDefault)
	applyDefaults(pod)

	var admission *podmodel.Result
	if admit != nil {
		admission = new(admit(pod))
	}
	stripUnusedFields(pod)

	info, err := fromUnstoredPod(pod)
	if err != nil {
		return nil, err
	}
	info.setAdmission(admission)
	return info, nil
}

// setAdmission records the result of admission, which is nil if admission was not modelled.
//
// It also shortens r.Unmodelled, the list of features whose effect is unknown. That list assumes a Pod before
// admission, which has only the names of its PriorityClass and RuntimeClass. It may therefore include preemption
// and overhead, which admission settles.
func (r *PodInfo) setAdmission(result *podmodel.Result) {
	if result == nil {
		return
	}

	r.Admitted = true
	r.Admission = *result
	r.Unmodelled = slices.DeleteFunc(r.Unmodelled, func(feature string) bool {
		switch feature {
		case Preemption:
			return r.Pod.Spec.Priority != nil // admission has resolved the PriorityClass
		case runtimeOverhead:
			return true
		default:
			return false
		}
	})
}

// applyDefaults applies the API server defaults that affect placement: requests from limits, host
// ports for hostNetwork, and five-minute tolerations for not-ready and unreachable nodes.
// Source: SetDefaults_Pod of k8s.io/kubernetes/pkg/apis/core/v1, v1.37.2.
func applyDefaults(pod *v1.Pod) {
	podmodel.DefaultRequests(&pod.Spec)
	if pod.Spec.HostNetwork {
		for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
			// c is a copy, but it shares its Ports with the Pod, so this changes the Pod.
			for i := range c.Ports {
				c.Ports[i].HostPort = cmp.Or(c.Ports[i].HostPort, c.Ports[i].ContainerPort)
			}
		}
	}
	podmodel.DefaultTolerations(&pod.Spec)
}

// mergeLabelKeys converts matchLabelKeys and mismatchLabelKeys into selector requirements, as the
// API server does on creation. A stored Pod already has them, based on its labels at that time.
// Source: applyMatchLabelKeysAndMismatchLabelKeys of
// k8s.io/kubernetes/pkg/registry/core/pod, v1.37.2.
func mergeLabelKeys(pod *v1.Pod) {
	isStored := pod.UID != "" // only the API server assigns a UID
	if isStored {
		return
	}
	for _, t := range rawTerms(pod.Spec.Affinity) {
		if t.LabelSelector == nil {
			continue
		}

		addRequirements := func(keys []string, operator metav1.LabelSelectorOperator) {
			for _, key := range keys {
				if value, ok := pod.Labels[key]; ok {
					t.LabelSelector.MatchExpressions = append(t.LabelSelector.MatchExpressions,
						metav1.LabelSelectorRequirement{Key: key, Operator: operator, Values: []string{value}})
				}
			}
		}
		addRequirements(t.MatchLabelKeys, metav1.LabelSelectorOpIn)
		addRequirements(t.MismatchLabelKeys, metav1.LabelSelectorOpNotIn)
	}
}

// stripUnusedFields removes the fields that do not affect placement. Arguments, environment and
// mounts can be most of a template and would be kept once per Pod.
func stripUnusedFields(pod *v1.Pod) {
	value, hasBinaryAffinity := pod.Annotations[binaryaffinity.Annotation]
	pod.Annotations = nil
	if hasBinaryAffinity {
		pod.Annotations = map[string]string{binaryaffinity.Annotation: value}
	}

	pod.ManagedFields = nil
	pod.Spec = podmodel.Reduce(&pod.Spec)
}
