package state

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage/typo"
)

// The strip functions reduce a watched object, in place, to the fields that package placement reads
// and the resourceVersion that the reflector needs. All of them are idempotent. Kind.Cut calls them.
//
// The Shape functions return allow-lists of JSON fields, which drop data even earlier, before it is decoded.
// A tag is a Pod label that binary affinity can refer to, in order to place other Pods near that Pod or away
// from it.

const (
	maxObjectBytes = 32 << 10 // limit for a stripped tenant object; about 30 times a typical Pod
	maxTags        = 1000     // limit for the tags of an oversized Pod; the first by name are kept, as in TagsShape
)

// tooLarge reports whether a stripped object is still too large to cache.
func tooLarge(object interface{ Size() int }) bool {
	// Check the limits first, because Size is slow on huge quantities.
	return placement.ExceedsLimits(object) || object.Size() > maxObjectBytes
}

func stripMeta(m *metav1.ObjectMeta) {
	*m = metav1.ObjectMeta{
		Namespace:         m.Namespace,
		Name:              m.Name,
		UID:               m.UID,
		ResourceVersion:   m.ResourceVersion,
		Labels:            m.Labels,
		DeletionTimestamp: m.DeletionTimestamp,
	}
}

func stripNode(options Options, object client.Object) {
	node, ok := object.(*corev1.Node)
	if !ok {
		return
	}

	stripMeta(&node.ObjectMeta)
	node.Spec = corev1.NodeSpec{Taints: node.Spec.Taints, Unschedulable: node.Spec.Unschedulable}

	status := corev1.NodeStatus{
		Allocatable:      node.Status.Allocatable,
		DeclaredFeatures: node.Status.DeclaredFeatures,
		Conditions:       stripNodeConditions(node.Status.Conditions),
	}
	if options.Extent != TagsOnly { // binary affinity does not read these fields
		status.Images = node.Status.Images
		status.Features = node.Status.Features
		status.RuntimeHandlers = node.Status.RuntimeHandlers
		status.NodeInfo.KubeletVersion = node.Status.NodeInfo.KubeletVersion
	}
	if node.Labels[NodePool.Group+"/nodepool"] != "" { // only the limits of a NodePool count capacity
		status.Capacity = node.Status.Capacity
	}
	node.Status = status
}

// stripNodeConditions keeps the status of the Ready condition, without its timestamps.
func stripNodeConditions(conditions []corev1.NodeCondition) (ready []corev1.NodeCondition) {
	for _, c := range conditions {
		if c.Type == corev1.NodeReady {
			ready = append(ready, corev1.NodeCondition{Type: c.Type, Status: c.Status})
		}
	}
	return ready
}

// TenantShape returns the fields that are decoded from a Tenant, including those needed when it is
// an owner. A platform's Tenant may have any schema, so a value that is not a list of names is
// decoded as an empty list, which allows nothing.
func TenantShape() bounded.Shape {
	// Or gives the JSON that replaces a value of the wrong type, and bounded.First selects the first 1,000 items
	// of a list.
	name := bounded.Shape{}.Or(`""`)
	names := bounded.Shape{bounded.First: name}.Or("[]")

	// An owner needs the same metadata as a HelmRelease, so start from that shape and replace the spec.
	shape := ReleaseShape()
	shape["spec"] = bounded.Shape{allowedValue: names, defaultValue: name}.Or(`{"` + allowedValue + `":[]}`)
	return shape
}

func stripTenant(_ Options, object client.Object) {
	if tenant, ok := object.(*tenantv1.Tenant); ok {
		stripMeta(&tenant.ObjectMeta)
		tenant.Labels = nil
	}
}

func stripNamespace(_ Options, object client.Object) {
	namespace, ok := object.(*corev1.Namespace)
	if !ok {
		return
	}

	annotations, created := namespace.Annotations, namespace.CreationTimestamp
	stripMeta(&namespace.ObjectMeta)
	namespace.CreationTimestamp = created // status gives the leader time to cover a new namespace
	for key, value := range annotations {
		// Keep every key with this project's prefix or a near miss of it, so that a misspelled one can be reported.
		if strings.HasPrefix(key, "affinity.cozystack.io/") || typo.HasWrongPrefix(key) || isPluginAnnotation(key, value) {
			metav1.SetMetaDataAnnotation(&namespace.ObjectMeta, key, value)
		}
	}

	namespace.Spec = corev1.NamespaceSpec{}
	namespace.Status = corev1.NamespaceStatus{}
}

// TagsShape returns the fields of a Pod that binary affinity reads.
func TagsShape() bounded.Shape {
	return bounded.Shape{
		"metadata": bounded.Shape{"labels": {binaryaffinity.TagPrefix: nil}}.With("namespace", "name", "uid", "deletionTimestamp"),
		"spec":     {"nodeName": nil},
		"status":   {"phase": nil},
	}
}

// stripToTags keeps only a Pod's tags, node and phase, which is all that binary affinity reads.
func stripToTags(pod *corev1.Pod) {
	stripMeta(&pod.ObjectMeta)

	var tags map[string]string
	for key, value := range pod.Labels {
		if !strings.HasPrefix(key, binaryaffinity.TagPrefix) {
			continue
		}
		if tags == nil {
			tags = map[string]string{} // most Pods have none
		}
		tags[key] = value
	}
	if len(tags) <= maxTags {
		pod.Labels = tags
	} else {
		pod.Labels = map[string]string{}
		for _, key := range slices.Sorted(maps.Keys(tags))[:maxTags] {
			pod.Labels[key] = tags[key]
		}
	}

	pod.Spec = corev1.PodSpec{NodeName: pod.Spec.NodeName}
	pod.Status = corev1.PodStatus{Phase: pod.Status.Phase}
}

// stripPod keeps the fields that affect the scheduling of other Pods: resources, priority, ports, volumes
// and inter-Pod affinity. It also keeps:
//
//   - the controller reference, because a DaemonSet's Pod does not block its own replacement;
//   - the tolerations and the runtimeClassName, if they show whether ExtendedResourceToleration is enabled.
//
// A Pod that is still too large is reduced to its tags and labelled as partly read.
func stripPod(options Options, object client.Object) {
	pod, ok := object.(*corev1.Pod)
	if !ok {
		return
	}
	if options.Extent == TagsOnly {
		stripToTags(pod)
		return
	}

	// Read these before stripMeta, which drops the owners and the annotations.
	owners := stripOwners(pod)
	tolerations, runtimeClass := podmodel.Evidence(pod)
	stripMeta(&pod.ObjectMeta)
	pod.OwnerReferences = owners

	spec := &pod.Spec
	pod.Spec = corev1.PodSpec{
		NodeName:         spec.NodeName,
		HostNetwork:      spec.HostNetwork,
		Overhead:         spec.Overhead,
		Resources:        spec.Resources,
		Priority:         spec.Priority,
		Containers:       stripContainers(spec.Containers),
		InitContainers:   stripContainers(spec.InitContainers),
		Affinity:         stripAffinity(spec.Affinity),
		ResourceClaims:   spec.ResourceClaims,
		Volumes:          stripPodVolumes(spec.Volumes),
		Tolerations:      tolerations,
		RuntimeClassName: runtimeClass,
	}

	status := &pod.Status
	pod.Status = corev1.PodStatus{
		Phase:                 status.Phase,
		Conditions:            stripPodConditions(status.Conditions),
		Resources:             status.Resources,
		AllocatedResources:    status.AllocatedResources,
		ResourceClaimStatuses: status.ResourceClaimStatuses,
		ContainerStatuses:     stripContainerStatuses(status.ContainerStatuses),
		InitContainerStatuses: stripContainerStatuses(status.InitContainerStatuses),
	}

	if tooLarge(pod) {
		stripToTags(pod)
		metav1.SetMetaDataLabel(&pod.ObjectMeta, placement.PartlyRead, "")
	}
}

// stripPodVolumes keeps the volumes that can affect the scheduling of other Pods.
// It overwrites the elements of all.
func stripPodVolumes(all []corev1.Volume) []corev1.Volume {
	relevant := slices.DeleteFunc(all, func(v corev1.Volume) bool { return !placement.VolumeAffectsPlacement(&v) })
	volumes := append([]corev1.Volume(nil), relevant...) // a copy, to release the original array
	for i := range volumes {
		if volumes[i].Ephemeral != nil {
			volumes[i].Ephemeral = &corev1.EphemeralVolumeSource{} // the claim already exists, so the template is not needed
		}
	}
	return volumes
}

// stripOwners keeps the API version, kind and name of the controller reference.
func stripOwners(pod *corev1.Pod) []metav1.OwnerReference {
	owner := metav1.GetControllerOfNoCopy(pod)
	if owner == nil {
		return nil
	}
	return []metav1.OwnerReference{{APIVersion: owner.APIVersion, Kind: owner.Kind, Name: owner.Name, Controller: owner.Controller}}
}

// stripPodConditions keeps the PodResizePending condition, which affects how resources are counted.
func stripPodConditions(conditions []corev1.PodCondition) (resize []corev1.PodCondition) {
	for _, c := range conditions {
		if c.Type == corev1.PodResizePending {
			resize = append(resize, corev1.PodCondition{Type: c.Type, Status: c.Status, Reason: c.Reason})
		}
	}
	return resize
}

func stripContainers(containers []corev1.Container) []corev1.Container {
	for i := range containers {
		c := &containers[i]
		*c = corev1.Container{Name: c.Name, Resources: c.Resources, Ports: c.Ports, RestartPolicy: c.RestartPolicy}
	}
	return containers
}

func stripContainerStatuses(statuses []corev1.ContainerStatus) []corev1.ContainerStatus {
	for i := range statuses {
		s := &statuses[i]
		*s = corev1.ContainerStatus{Name: s.Name, Resources: s.Resources, AllocatedResources: s.AllocatedResources}
	}
	return statuses
}

// stripAffinity keeps inter-Pod affinity and anti-affinity. A scheduled Pod's required
// anti-affinity filters nodes for later Pods, and its other terms affect their scores.
func stripAffinity(affinity *corev1.Affinity) *corev1.Affinity {
	if affinity == nil {
		return nil
	}
	if affinity.PodAntiAffinity == nil && affinity.PodAffinity == nil {
		return nil
	}
	return &corev1.Affinity{PodAffinity: affinity.PodAffinity, PodAntiAffinity: affinity.PodAntiAffinity}
}
