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

// FromNewPod makes a request of a Pod as it is submitted: what the API server would fill
// in is filled in. The Pod is the request's from then on.
func FromNewPod(pod *v1.Pod) (*PodInfo, error) {
	pod.Namespace = cmp.Or(pod.Namespace, metav1.NamespaceDefault)
	complete(pod)
	wanted := features(&pod.Spec)
	cutTemplate(pod)
	r, err := fromSent(pod)
	if err != nil {
		return nil, err
	}
	r.Features = wanted
	return r, nil
}

// complete fills in what the API server would fill in of a Pod that was never
// sent to it, as far as it bears on a placement: requests that follow from
// limits, the host ports of a Pod in the host's network, and for five minutes the
// toleration of nodes that are away.
// Source: the defaults of k8s.io/kubernetes/pkg/apis/core/v1, and its admission
// plugin DefaultTolerationSeconds.
func complete(pod *v1.Pod) {
	requested := map[v1.ResourceName]bool{} // by some container
	for _, containers := range [][]v1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for i := range containers {
			c := &containers[i]
			c.Resources.Requests = fromLimits(c.Resources.Requests, c.Resources.Limits)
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
	if r := pod.Spec.Resources; r != nil { // where a container asks, the sum counts and not the limit
		limits := maps.Clone(r.Limits)
		maps.DeleteFunc(limits, func(name v1.ResourceName, _ resource.Quantity) bool { return requested[name] })
		r.Requests = fromLimits(r.Requests, limits)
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

func fromLimits(requests, limits v1.ResourceList) v1.ResourceList {
	if len(limits) == 0 {
		return requests
	}
	all := maps.Clone(limits)
	maps.Copy(all, requests)
	return all
}

// mergeLabelKeys makes requirements on the Pod's own labels of matchLabelKeys and
// mismatchLabelKeys, as the API server does when a Pod is created; a Pod that is
// stored has them, by the labels that it had then.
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

// cutTemplate leaves of a workload's Pod what a Request is made of. The rest may be
// most of it, arguments, environment and mounts, and would be kept once a Pod. No
// preview is another for it.
func cutTemplate(pod *v1.Pod) {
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
		Containers: cutContainers(s.Containers), InitContainers: cutContainers(s.InitContainers),
		Resources: s.Resources, Overhead: s.Overhead, RuntimeClassName: s.RuntimeClassName,
		ResourceClaims: s.ResourceClaims, HostNetwork: s.HostNetwork,
		Volumes: slices.DeleteFunc(s.Volumes, func(v v1.Volume) bool { return v.Image == nil && !VolumeAffectsPlacement(&v) }),
	}
}

func cutContainers(containers []v1.Container) []v1.Container {
	for i := range containers {
		c := &containers[i]
		*c = v1.Container{Name: c.Name, Image: c.Image, Resources: c.Resources, Ports: c.Ports, RestartPolicy: c.RestartPolicy}
	}
	return containers
}
