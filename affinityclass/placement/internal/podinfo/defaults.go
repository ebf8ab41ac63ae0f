package podinfo

import (
	"cmp"
	"maps"
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
)

// This file applies the API server's defaults to a Pod that has not been created yet.

// FromNewPod builds a request from a Pod that has not been stored yet, applying the API server's
// defaults. It takes ownership of pod and modifies it.
func FromNewPod(pod *v1.Pod) (*PodInfo, error) {
	pod.Namespace = cmp.Or(pod.Namespace, metav1.NamespaceDefault)
	applyDefaults(pod)
	wanted := requiredNodeFeatures(&pod.Spec)
	stripUnusedFields(pod)
	r, err := fromUnstoredPod(pod)
	if err != nil {
		return nil, err
	}
	r.Features = wanted
	return r, nil
}

// applyDefaults applies the API server defaults that affect placement: requests from limits, host
// ports for hostNetwork, and five-minute tolerations for not-ready and unreachable nodes.
// Source: the defaults of k8s.io/kubernetes/pkg/apis/core/v1, and its admission
// plugin DefaultTolerationSeconds.
func applyDefaults(pod *v1.Pod) {
	requested := map[v1.ResourceName]bool{} // resources that some container requests
	for _, containers := range [][]v1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for i := range containers {
			c := &containers[i]
			c.Resources.Requests = defaultRequestsFromLimits(c.Resources.Requests, c.Resources.Limits)
			for name := range c.Resources.Requests {
				requested[name] = true
			}
			for j := range c.Ports {
				if pod.Spec.HostNetwork {
					c.Ports[j].HostPort = cmp.Or(c.Ports[j].HostPort, c.Ports[j].ContainerPort)
				}
			}
		}
	}
	if r := pod.Spec.Resources; r != nil { // Pod-level limits are the default only for resources that no container requests
		limits := maps.Clone(r.Limits)
		maps.DeleteFunc(limits, func(name v1.ResourceName, _ resource.Quantity) bool { return requested[name] })
		r.Requests = defaultRequestsFromLimits(r.Requests, limits)
	}
	for _, key := range []string{v1.TaintNodeNotReady, v1.TaintNodeUnreachable} {
		said := slices.ContainsFunc(pod.Spec.Tolerations, func(t v1.Toleration) bool {
			return (t.Key == key || t.Key == "") && (t.Effect == v1.TaintEffectNoExecute || t.Effect == "")
		})
		if !said {
			pod.Spec.Tolerations = append(pod.Spec.Tolerations, v1.Toleration{
				Key: key, Operator: v1.TolerationOpExists, Effect: v1.TaintEffectNoExecute, TolerationSeconds: new(int64(300)),
			})
		}
	}
}

func defaultRequestsFromLimits(requests, limits v1.ResourceList) v1.ResourceList {
	if len(limits) == 0 {
		return requests
	}
	all := maps.Clone(limits)
	maps.Copy(all, requests)
	return all
}

// mergeLabelKeys converts matchLabelKeys and mismatchLabelKeys into selector requirements, as the
// API server does on creation. A stored Pod already has them, based on its labels at that time.
// Source: applyMatchLabelKeysAndMismatchLabelKeys of
// k8s.io/kubernetes/pkg/registry/core/pod.
func mergeLabelKeys(pod *v1.Pod) {
	if pod.UID != "" {
		return
	}
	for _, t := range rawTerms(pod.Spec.Affinity) {
		if t.LabelSelector == nil {
			continue
		}
		demand := func(keys []string, operator metav1.LabelSelectorOperator) {
			for _, key := range keys {
				if value, ok := pod.Labels[key]; ok {
					t.LabelSelector.MatchExpressions = append(t.LabelSelector.MatchExpressions,
						metav1.LabelSelectorRequirement{Key: key, Operator: operator, Values: []string{value}})
				}
			}
		}
		demand(t.MatchLabelKeys, metav1.LabelSelectorOpIn)
		demand(t.MismatchLabelKeys, metav1.LabelSelectorOpNotIn)
	}
}

// stripUnusedFields removes the fields that do not affect placement. Arguments, environment and
// mounts can be most of a template and would be kept once per Pod.
func stripUnusedFields(pod *v1.Pod) {
	value, asks := pod.Annotations[binaryaffinity.Annotation]
	pod.Annotations, pod.ManagedFields = nil, nil
	if asks {
		pod.Annotations = map[string]string{binaryaffinity.Annotation: value}
	}
	s := &pod.Spec
	pod.Spec = v1.PodSpec{
		NodeName: s.NodeName, NodeSelector: s.NodeSelector, Affinity: s.Affinity, Tolerations: s.Tolerations,
		TopologySpreadConstraints: s.TopologySpreadConstraints, SchedulerName: s.SchedulerName, SchedulingGates: s.SchedulingGates,
		Priority: s.Priority, PriorityClassName: s.PriorityClassName, ActiveDeadlineSeconds: s.ActiveDeadlineSeconds,
		Containers: stripContainers(s.Containers), InitContainers: stripContainers(s.InitContainers),
		Resources: s.Resources, Overhead: s.Overhead, RuntimeClassName: s.RuntimeClassName,
		ResourceClaims: s.ResourceClaims, HostNetwork: s.HostNetwork,
		Volumes: slices.DeleteFunc(s.Volumes, func(v v1.Volume) bool { return v.Image == nil && !VolumeAffectsPlacement(&v) }),
	}
}

func stripContainers(containers []v1.Container) []v1.Container {
	for i := range containers {
		c := &containers[i]
		*c = v1.Container{Name: c.Name, Image: c.Image, Resources: c.Resources, Ports: c.Ports, RestartPolicy: c.RestartPolicy}
	}
	return containers
}
