package drain

import (
	"cmp"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file builds the Pod that a controller creates in place of an evicted one.

// unscheduledCopy returns a copy of a running Pod without its node and status. The copy keeps the
// UID, which tells package podmodel that it has already passed admission.
func unscheduledCopy(running *corev1.Pod) *corev1.Pod {
	running = running.DeepCopy()
	pod := &corev1.Pod{Spec: running.Spec, ObjectMeta: metav1.ObjectMeta{
		Namespace: running.Namespace, Name: running.Name, UID: running.UID, Labels: running.Labels, Annotations: running.Annotations, OwnerReferences: running.OwnerReferences,
	}}
	pod.Spec.NodeName, pod.Spec.EphemeralContainers = "", nil
	return pod
}

// revertInjection removes the classes that were injected into a Pod, according to its annotation.
func revertInjection(pod *corev1.Pod) {
	affinityclass.RecordedInjection(pod.Annotations).Revert(pod)
	delete(pod.Annotations, affinityclass.InjectedAnnotation)
}

// newPod returns the Pod that the workload creates in place of evicted. It has the evicted Pod's
// name, and keeps its labels, because controllers add some that the template does not have.
func (w *owner) newPod(evicted *corev1.Pod) *corev1.Pod {
	template := w.Spec.Template.DeepCopy()
	pod := &corev1.Pod{Spec: template.Spec, ObjectMeta: metav1.ObjectMeta{
		Namespace: evicted.Namespace, Name: evicted.Name, Labels: map[string]string{}, Annotations: template.Annotations, OwnerReferences: evicted.OwnerReferences,
	}}
	maps.Copy(pod.Labels, evicted.Labels)
	maps.Copy(pod.Labels, template.Labels)
	if w.hasNewRevision(evicted) {
		pod.Labels[appsv1.ControllerRevisionHashLabelKey] = w.Status.UpdateRevision
	}
	for i := range w.Spec.VolumeClaimTemplates {
		name := w.Spec.VolumeClaimTemplates[i].Name
		pod.Spec.Volumes = slices.DeleteFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == name })
		pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: name + "-" + pod.Name},
		}})
	}
	return pod
}

// The functions below copy from the evicted Pod what other admission plugins added to it, such as a
// service mesh's sidecar or a policy engine's node selector. Those plugins cannot be evaluated, so
// they are assumed to do the same again.

// keepSidecars adds the containers that only the evicted Pod has.
func keepSidecars(pod, evicted *corev1.PodSpec) {
	add := func(own, others []corev1.Container) []corev1.Container {
		for i := range others {
			if findContainer(pod, others[i].Name) == nil {
				own = append(own, *others[i].DeepCopy())
			}
		}
		return own
	}
	pod.InitContainers = add(pod.InitContainers, evicted.InitContainers)
	pod.Containers = add(pod.Containers, evicted.Containers)
}

// keepRequests copies the requests that the template does not set. If larger is true, it also copies
// those that are larger than the template's.
func keepRequests(pod, evicted *corev1.PodSpec, larger bool) {
	for _, old := range slices.Concat(evicted.InitContainers, evicted.Containers) {
		resources := &findContainer(pod, old.Name).Resources
		for name, amount := range old.Resources.Requests {
			own, set := resources.Requests[name]
			if !set {
				own, set = resources.Limits[name] // the default for a request
			}
			if set && (!larger || own.Cmp(amount) >= 0) {
				continue
			}
			resources.Requests = withResource(resources.Requests, name, old.Resources.Requests)
			delete(resources.Limits, name) // the template's limit may be below the copied request
			resources.Limits = withResource(resources.Limits, name, old.Resources.Limits)
		}
	}
}

// withResource sets a resource in list to its amount in from, if from has it.
func withResource(list corev1.ResourceList, name corev1.ResourceName, from corev1.ResourceList) corev1.ResourceList {
	amount, ok := from[name]
	if !ok {
		return list
	}
	if list == nil {
		list = corev1.ResourceList{}
	}
	list[name] = amount
	return list
}

func findContainer(pod *corev1.PodSpec, name string) *corev1.Container {
	for _, containers := range [][]corev1.Container{pod.InitContainers, pod.Containers} {
		if i := slices.IndexFunc(containers, func(c corev1.Container) bool { return c.Name == name }); i >= 0 {
			return &containers[i]
		}
	}
	return nil
}

// keepConstraints copies the scheduling constraints that the template does not set.
func keepConstraints(pod, evicted *corev1.PodSpec) {
	selector := map[string]string{}
	maps.Copy(selector, evicted.NodeSelector)
	maps.Copy(selector, pod.NodeSelector)
	pod.NodeSelector = selector
	if old := evicted.Affinity; old != nil {
		own := cmp.Or(pod.Affinity, &corev1.Affinity{})
		pod.Affinity = &corev1.Affinity{
			NodeAffinity: cmp.Or(own.NodeAffinity, old.NodeAffinity), PodAffinity: cmp.Or(own.PodAffinity, old.PodAffinity),
			PodAntiAffinity: cmp.Or(own.PodAntiAffinity, old.PodAntiAffinity),
		}
	}
	if len(pod.TopologySpreadConstraints) == 0 {
		pod.TopologySpreadConstraints = evicted.TopologySpreadConstraints
	}
	if pod.SchedulerName == "" || pod.SchedulerName == corev1.DefaultSchedulerName {
		pod.SchedulerName = evicted.SchedulerName
	}
	for _, volume := range evicted.Volumes {
		if !slices.ContainsFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == volume.Name }) {
			pod.Volumes = append(pod.Volumes, volume)
		}
	}
}

// keepTolerations copies the tolerations that the template does not have. Users can add tolerations
// to a running Pod, so unless all is true it copies only those that the ExtendedResourceToleration
// plugin adds, which are named after a requested resource.
func keepTolerations(pod, evicted *corev1.Pod, all bool) {
	requests := placement.Requests(evicted)
	for _, old := range evicted.Spec.Tolerations {
		known := slices.ContainsFunc(pod.Spec.Tolerations, func(t corev1.Toleration) bool { return t.MatchToleration(&old) })
		if !known && (all || requests[corev1.ResourceName(old.Key)] > 0) {
			pod.Spec.Tolerations = append(pod.Spec.Tolerations, old)
		}
	}
}
