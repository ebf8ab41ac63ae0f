// Package decoded holds the parts of a Pod or Pod template that a review reads. A field of type bounded.Unread
// is there only so that the decoder skips its value.
package decoded

import (
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// Pod holds the Pod fields that are evaluated. It decodes from the JSON of a Pod.
type Pod struct {
	Metadata Metadata `json:"metadata"`
	Spec     Spec     `json:"spec"`

	Status bounded.Unread `json:"status,omitzero"`
}

// Spec holds the PodSpec fields that are evaluated.
type Spec struct {
	Placement

	RuntimeClassName string                     `json:"runtimeClassName,omitempty"`
	SchedulerName    string                     `json:"schedulerName,omitempty"`
	ResourceClaims   []ResourceClaim            `json:"resourceClaims,omitempty"`
	SchedulingGroup  *corev1.PodSchedulingGroup `json:"schedulingGroup,omitempty"`
	// Host is set for a Pod with hostNetwork. Decoding does not look for a hostPath volume, so the caller
	// sets it for such a Pod.
	Host bool `json:"hostNetwork,omitzero"`
	// Claims holds the volumes that may limit the Pod's nodes. The embedded Bulk also has a field with the JSON name
	// "volumes", but the decoder prefers an outer field to an embedded one. The volumes are therefore decoded here.
	Claims claimVolumes `json:"volumes,omitzero"`
	Bulk
}

// Bulk names the largest PodSpec fields, so that the decoder skips them. Several structs embed it. Those that
// need the volumes, such as Spec, hide Volumes with a field of their own.
type Bulk struct {
	Containers     bounded.Unread `json:"containers,omitzero"`
	InitContainers bounded.Unread `json:"initContainers,omitzero"`
	Volumes        bounded.Unread `json:"volumes,omitzero"`
}

// Metadata holds the metadata fields that are evaluated.
type Metadata struct {
	Name              string                  `json:"name"`
	GenerateName      string                  `json:"generateName"`
	UID               types.UID               `json:"uid"`
	Labels            map[string]string       `json:"labels"`
	Annotations       map[string]string       `json:"annotations"`
	OwnerReferences   []metav1.OwnerReference `json:"ownerReferences"`
	CreationTimestamp string                  `json:"creationTimestamp,omitempty"`
	ManagedFields     bounded.Unread          `json:"managedFields,omitzero"`
}

// NotBefore returns the time at which to check whether an exemption has expired: now, or the creation timestamp
// if that is later. The API server sets the timestamp, so a slow local clock cannot extend an exemption.
func (m *Metadata) NotBefore(now time.Time) time.Time {
	if m.CreationTimestamp == "" {
		return now
	}
	if created, err := time.Parse(time.RFC3339, m.CreationTimestamp); err == nil && created.After(now) {
		return created
	}
	return now
}

// Creator is the authenticated user who sent the request. For an update, that is not the Pod's
// creator.
type Creator struct {
	Username string   `json:"username"`
	Groups   []string `json:"groups"`
	// UID and Extra are only passed on to the access review, because an authorizer may depend on them.
	UID   string              `json:"uid,omitempty"`
	Extra map[string][]string `json:"extra,omitempty"`
}

// Core returns a core Pod with the labels, annotations, owners, Placement and RuntimeClass of p. The two share memory.
func (p *Pod) Core() *corev1.Pod {
	pod := &corev1.Pod{}
	p.CopyTo(pod)
	return pod
}

// CopyTo is like Core for a Pod that already has other fields, such as its resource requests.
func (p *Pod) CopyTo(pod *corev1.Pod) {
	pod.Labels = p.Metadata.Labels
	pod.Annotations = p.Metadata.Annotations
	pod.OwnerReferences = p.Metadata.OwnerReferences

	p.Spec.CopyTo(&pod.Spec)
	if name := p.Spec.RuntimeClassName; name != "" {
		pod.Spec.RuntimeClassName = new(name)
	}
}

// Edit calls change on p in the form of a core Pod, and copies its labels and Placement back to p.
func (p *Pod) Edit(change func(*corev1.Pod)) {
	pod := p.Core()
	change(pod)

	p.Metadata.Labels = pod.Labels
	p.Spec.Placement = PlacementOf(&pod.Spec)
}

// Additions returns what affinityclass.Inject would add to the Pod if it had no node name. The name in a stored Pod
// usually comes from the scheduler, and Inject would give a Pod with a node name no topology spread.
func (p *Pod) Additions(classes ...*affinityclass.Class) (*affinityclass.Injection, error) {
	pod := p.Core()
	pod.Spec.NodeName = ""
	return affinityclass.Inject(pod, classes...)
}

// NodeAffinityIn returns a copy of the Pod's node affinity, which is empty if it has none.
func NodeAffinityIn(pod *corev1.Pod) corev1.NodeAffinity {
	if pod.Spec.Affinity == nil || pod.Spec.Affinity.NodeAffinity == nil {
		return corev1.NodeAffinity{}
	}
	return *pod.Spec.Affinity.NodeAffinity
}

// SameTerms reports whether two node selectors are equal.
func SameTerms(a, b *corev1.NodeSelector) bool { return a == b || equality.Semantic.DeepEqual(a, b) }

// WithEntry returns a copy of a map with one entry set.
func WithEntry[V any](all map[string]V, key string, value V) map[string]V {
	result := make(map[string]V, len(all)+1)
	maps.Copy(result, all)
	result[key] = value
	return result
}
