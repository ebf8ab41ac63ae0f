package podmodel

import (
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// This file builds the Pod that a built-in controller sends to the API server.

// Controller describes a workload whose Pods are to be built.
type Controller struct {
	APIVersion, Kind, Name string
	// Revision is the value of the label that distinguishes the Pods of one template from those of another. If
	// it is empty, that label is not set.
	Revision string
	// ClaimTemplates are the volumeClaimTemplates of a StatefulSet.
	ClaimTemplates []corev1.PersistentVolumeClaim
}

// SetFields turns a copy of the workload's template into its Pod of the given name. It sets the owner,
// the controller's labels and the volumes of a StatefulSet.
func (c *Controller) SetFields(pod *corev1.Pod, name string) {
	label := func(key, value string) {
		if value != "" {
			metav1.SetMetaDataLabel(&pod.ObjectMeta, key, value)
		}
	}

	pod.Name = name
	// The workload owns its Pods, except that a Deployment does so through a ReplicaSet, and a CronJob through a Job.
	owner := metav1.OwnerReference{APIVersion: c.APIVersion, Kind: c.Kind, Name: c.Name, Controller: new(true)}
	switch c.Kind {
	case "Deployment":
		owner.Kind = "ReplicaSet"
		owner.Name = c.Name + "-" + c.Revision
		label(appsv1.DefaultDeploymentUniqueLabelKey, c.Revision)
	case "StatefulSet":
		label(appsv1.StatefulSetPodNameLabel, name)
		ordinal := name[strings.LastIndex(name, "-")+1:]
		label(appsv1.PodIndexLabel, ordinal)
		label(appsv1.ControllerRevisionHashLabelKey, c.Revision)
		c.addClaimVolumes(pod)
	case "DaemonSet":
		label(appsv1.ControllerRevisionHashLabelKey, c.Revision)
	case "Job", "CronJob":
		owner.APIVersion = batchv1.SchemeGroupVersion.String()
		owner.Kind = "Job"
		label(batchv1.JobNameLabel, c.Name)
		label("job-name", c.Name) // the legacy form of JobNameLabel
	}
	pod.OwnerReferences = []metav1.OwnerReference{owner}
}

// addClaimVolumes adds a volume for each claim template, replacing any volume with the same name.
func (c *Controller) addClaimVolumes(pod *corev1.Pod) {
	for i := range c.ClaimTemplates {
		name := c.ClaimTemplates[i].Name
		pod.Spec.Volumes = slices.DeleteFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == name })
		pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: name + "-" + pod.Name},
		}})
	}
}

// MakeDaemonPod adds what the DaemonSet controller adds for one node: tolerations for node conditions
// and, unless node is empty, the node's name in every term of the required node affinity.
// Source: AddOrUpdateDaemonPodTolerations and ReplaceDaemonSetPodNodeNameNodeAffinity in Kubernetes v1.37
// (pkg/controller/daemon/util).
func MakeDaemonPod(spec *corev1.PodSpec, node string) {
	tolerate := func(effect corev1.TaintEffect, keys ...string) {
		for _, key := range keys {
			toleration := corev1.Toleration{Key: key, Operator: corev1.TolerationOpExists, Effect: effect}
			if !slices.Contains(spec.Tolerations, toleration) {
				spec.Tolerations = append(spec.Tolerations, toleration)
			}
		}
	}

	tolerate(corev1.TaintEffectNoExecute, corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable)
	tolerate(corev1.TaintEffectNoSchedule, corev1.TaintNodeDiskPressure, corev1.TaintNodeMemoryPressure, corev1.TaintNodePIDPressure, corev1.TaintNodeUnschedulable)
	if spec.HostNetwork {
		tolerate(corev1.TaintEffectNoSchedule, corev1.TaintNodeNetworkUnavailable)
	}

	if node != "" {
		requireNodeName(spec, node)
	}
}

// requireNodeName restricts every term of the required node affinity to the named node.
func requireNodeName(spec *corev1.PodSpec, node string) {
	if spec.Affinity == nil {
		spec.Affinity = &corev1.Affinity{}
	}
	if spec.Affinity.NodeAffinity == nil {
		spec.Affinity.NodeAffinity = &corev1.NodeAffinity{}
	}

	affinity := spec.Affinity.NodeAffinity
	required := affinity.RequiredDuringSchedulingIgnoredDuringExecution
	if required == nil || len(required.NodeSelectorTerms) == 0 {
		required = &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{}}}
		affinity.RequiredDuringSchedulingIgnoredDuringExecution = required
	}

	for i := range required.NodeSelectorTerms {
		required.NodeSelectorTerms[i].MatchFields = []corev1.NodeSelectorRequirement{
			{Key: metav1.ObjectNameField, Operator: corev1.NodeSelectorOpIn, Values: []string{node}},
		}
	}
}
