package podinfo

import (
	"slices"
	"strconv"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// setControllerFields turns a copy of the template into the workload's i-th Pod by setting its
// name, owner and controller labels. A Deployment's Pod is owned by a ReplicaSet and has a
// pod-template-hash label, which spread constraints may match.
func (w *Workload) setControllerFields(pod *v1.Pod, i int) {
	if pod.Labels == nil {
		pod.Labels = map[string]string{}
	}
	kind, name, api := w.Kind, w.Metadata.Name, w.APIVersion
	pod.Name = w.podName(i)
	switch w.Kind {
	case "Deployment":
		kind, name = "ReplicaSet", name+"-"+w.revision
		pod.Labels["pod-template-hash"] = w.revision
	case "StatefulSet":
		ordinal := strconv.Itoa(w.Spec.Ordinals.Start + i)
		pod.Name = name + "-" + ordinal
		pod.Labels["statefulset.kubernetes.io/pod-name"] = pod.Name
		pod.Labels["apps.kubernetes.io/pod-index"] = ordinal
		pod.Labels["controller-revision-hash"] = name + "-" + w.revision
		w.addClaimVolumes(pod)
	case "DaemonSet":
		pod.Labels["controller-revision-hash"] = w.revision
	case "Job", "CronJob":
		kind, api = "Job", "batch/v1"
		pod.Labels["batch.kubernetes.io/job-name"] = name
		pod.Labels["job-name"] = name
	}
	pod.OwnerReferences = []metav1.OwnerReference{{APIVersion: api, Kind: kind, Name: name, Controller: new(true)}}
}

// podName returns the name of the i-th Pod of a workload other than a StatefulSet.
func (w *Workload) podName(i int) string { return w.Metadata.Name + "-" + strconv.Itoa(i) }

// addClaimVolumes adds a volume for each of a StatefulSet's claim templates, replacing any volume
// with the same name.
func (w *Workload) addClaimVolumes(pod *v1.Pod) {
	for i := range w.Spec.VolumeClaimTemplates {
		name := w.Spec.VolumeClaimTemplates[i].Name
		pod.Spec.Volumes = slices.DeleteFunc(pod.Spec.Volumes, func(v v1.Volume) bool { return v.Name == name })
		pod.Spec.Volumes = append(pod.Spec.Volumes, v1.Volume{Name: name, VolumeSource: v1.VolumeSource{
			PersistentVolumeClaim: &v1.PersistentVolumeClaimVolumeSource{ClaimName: name + "-" + pod.Name},
		}})
	}
}

// setClaimTemplates links the volumes of a StatefulSet's Pod to their claim templates.
func (w *Workload) setClaimTemplates(r *PodInfo) {
	for i := range r.Volumes {
		for j := range w.Spec.VolumeClaimTemplates {
			if t := &w.Spec.VolumeClaimTemplates[j]; t.Name == r.Volumes[i].name {
				r.Volumes[i].Template = t
			}
		}
	}
}

// makeDaemonPod adds what the DaemonSet controller adds: affinity to the node, unless it is
// AnyNode, and tolerations for node conditions.
// Source: the Kubernetes documentation of DaemonSets, "Taints and tolerations".
func makeDaemonPod(pod *v1.Pod, node string) {
	if node != AnyNode {
		pod.Name = pod.Name + "-" + node
		requireNodeName(&pod.Spec, node)
	}
	tolerate := func(effect v1.TaintEffect, keys ...string) {
		for _, key := range keys {
			pod.Spec.Tolerations = append(pod.Spec.Tolerations, v1.Toleration{Key: key, Operator: v1.TolerationOpExists, Effect: effect})
		}
	}
	tolerate(v1.TaintEffectNoSchedule, v1.TaintNodeDiskPressure, v1.TaintNodeMemoryPressure, v1.TaintNodePIDPressure, v1.TaintNodeUnschedulable)
	if pod.Spec.HostNetwork {
		tolerate(v1.TaintEffectNoSchedule, v1.TaintNodeNetworkUnavailable)
	}
	tolerate(v1.TaintEffectNoExecute, v1.TaintNodeNotReady, v1.TaintNodeUnreachable)
}

// requireNodeName restricts every term of the required node affinity to the named node.
func requireNodeName(spec *v1.PodSpec, node string) {
	if spec.Affinity == nil {
		spec.Affinity = &v1.Affinity{}
	}
	if spec.Affinity.NodeAffinity == nil {
		spec.Affinity.NodeAffinity = &v1.NodeAffinity{}
	}
	required := &spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	if *required == nil || len((*required).NodeSelectorTerms) == 0 {
		*required = &v1.NodeSelector{NodeSelectorTerms: []v1.NodeSelectorTerm{{}}}
	}
	for i := range (*required).NodeSelectorTerms {
		(*required).NodeSelectorTerms[i].MatchFields = []v1.NodeSelectorRequirement{
			{Key: metav1.ObjectNameField, Operator: v1.NodeSelectorOpIn, Values: []string{node}},
		}
	}
}
