package review

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// Mode is how strict the namespace of a request is.
type Mode = policy.Mode

// Request is what a review has to judge.
type Request struct {
	// Namespace is the request's: a Pod made by a controller may arrive without one.
	Namespace string
	Pod       Pod
	Creator   Creator
	DryRun    bool
	// Stored says that the Pod exists: who gave it its node is not known.
	Stored bool
	// Mode is the namespace's; the empty one is Deny.
	Mode Mode
	// Now is when the request came, for exemptions that expire.
	Now time.Time
	// Size is how many bytes the request may take in memory, where that is known.
	Size int64
	// Template is set when Pod is the template of another object, which the walk
	// to the release then starts from.
	Template *Template
	// Maker is set where Creator is who makes the Pods of the Template: it is the kind that controls
	// them.
	Maker *schema.GroupKind
	// ready is set when the Pod exists and its last scheduling gate goes: what it was
	// judged by at its creation is not judged again.
	ready *ready
	// asksAnew is set when a Pod that exists is given another binary value.
	asksAnew bool
}

// ready is an update of a Pod, with the warnings that come first.
type ready struct{ notes []string }

// Template is a Pod template's place: the object that holds it and the path.
type Template struct {
	Owner *lineage.Object
	Path  string // such as spec.template
	// Generation is the owner's, with this template.
	Generation int64
	// Fields are the places of the Pod's fields that do not stand below Path by their
	// names, as in the resources of operators.
	Fields map[string]string
}

// Field is where in the owner a field of the Pod is set.
func (t *Template) Field(field string) string {
	if place, ok := t.Fields[field]; ok {
		return place
	}
	return t.Path + "." + field
}

// Creator is the authenticated user who sent the request: of a new Pod its creator,
// and of an update somebody who says nothing about the Pod.
type Creator struct {
	Username string   `json:"username"`
	Groups   []string `json:"groups"`
}

// Pod is the part of a Pod that is judged, with the JSON of a Pod.
type Pod struct {
	Metadata Metadata `json:"metadata"`
	Spec     Spec     `json:"spec"`

	Status bounded.Unread `json:"status,omitzero"`
}

// Spec is the part of a PodSpec that is judged.
type Spec struct {
	affinityclass.Constraints
	NodeName        string                     `json:"nodeName"`
	Tolerations     []corev1.Toleration        `json:"tolerations"`
	SchedulingGates []corev1.PodSchedulingGate `json:"schedulingGates"`
	Bulk
}

// Bulk is what most of the text of a PodSpec is.
type Bulk struct {
	Containers     bounded.Unread `json:"containers,omitzero"`
	InitContainers bounded.Unread `json:"initContainers,omitzero"`
	Volumes        bounded.Unread `json:"volumes,omitzero"`
}

// Unfinished is the part of a new Pod that is read to complete it, with the JSON of a
// Pod.
type Unfinished struct {
	Metadata Metadata `json:"metadata"`
	Spec     struct {
		Affinity *struct {
			PodAffinity     *corev1.PodAffinity     `json:"podAffinity"`
			PodAntiAffinity *corev1.PodAntiAffinity `json:"podAntiAffinity"`
		} `json:"affinity"`
		Bulk
	} `json:"spec"`
}

// Pod is what is known of the Pod so far.
func (u *Unfinished) Pod() Pod {
	pod := Pod{Metadata: u.Metadata}
	if a := u.Spec.Affinity; a != nil {
		pod.Spec.Affinity = &affinityclass.Affinity{PodAffinity: a.PodAffinity, PodAntiAffinity: a.PodAntiAffinity}
	}
	return pod
}

// gated says whether the Pod may still be completed before it is scheduled. A
// template is judged as it stands.
func (r *Request) gated() bool { return r.Template == nil && len(r.Pod.Spec.SchedulingGates) > 0 }

// Metadata is the part of an object's metadata that is read.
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

// NotBefore is a time of our clock, or when the object was created where that is later: the API
// server has stamped it by its own. So a clock that is behind keeps no exemption in force.
func (m *Metadata) NotBefore(now time.Time) time.Time {
	if m.CreationTimestamp == "" {
		return now
	}
	if created, err := time.Parse(time.RFC3339, m.CreationTimestamp); err == nil && created.After(now) {
		return created
	}
	return now
}

var podKind = schema.GroupKind{Kind: "Pod"}

// displayName is the name shown to people. Where generateName is set it is that
// prefix: the API server has drawn a name already, and quoting it would make
// every retry a new Event.
func (r *Request) displayName() string {
	name := r.Pod.Metadata.Name
	if prefix := r.Pod.Metadata.GenerateName; prefix != "" {
		name = prefix + "*"
	}
	return name
}

// Subject is the object that the walk starts from.
func (r *Request) Subject() *lineage.Object {
	if r.Template != nil {
		return r.Template.Owner
	}
	meta := &r.Pod.Metadata
	return &lineage.Object{
		GroupKind: podKind, Namespace: r.Namespace, Name: r.displayName(), UID: meta.UID,
		Labels: meta.Labels, Annotations: meta.Annotations, Owners: meta.OwnerReferences,
	}
}

// creation is what exemptions look at.
func (r *Request) creation() affinityclass.Creation {
	meta := &r.Pod.Metadata
	c := affinityclass.Creation{Username: r.Creator.Username, Namespace: r.Namespace, Labels: meta.Labels}
	for _, owner := range meta.OwnerReferences {
		if owner.Controller != nil && *owner.Controller {
			kind := schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind()
			c.Controller = &kind
		}
	}
	if r.Maker != nil {
		c.Controller = r.Maker
	}
	return c
}

// mirror says whether this is a mirror Pod that a node makes for a static one.
// Anybody can write the annotation; only nodes are in the group. Of a Pod that exists
// it is not known who made it.
func (r *Request) mirror() bool {
	if r.ready != nil || r.asksAnew {
		return false
	}
	_, marked := r.Pod.Metadata.Annotations[lineage.AnnotationMirrorPod]
	return marked && slices.Contains(r.Creator.Groups, "system:nodes")
}
