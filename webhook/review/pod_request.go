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

// This file defines the request to evaluate a Pod, and the Pod fields that the evaluation reads.

// Mode is the enforcement mode of a namespace.
type Mode = policy.Mode

// Request is a Pod or Pod template to evaluate.
type Request struct {
	// Namespace comes from the admission request, because a controller's Pod may not have one yet.
	Namespace string
	Pod       Pod
	Creator   Creator
	DryRun    bool
	// Stored is set for a Pod that already exists. Its spec.nodeName may come from the scheduler.
	Stored bool
	// Mode is the mode of the namespace. Empty means deny.
	Mode Mode
	// Now is the time of the request, for exemptions that expire.
	Now time.Time
	// Size is the memory reserved for the request in bytes, if known.
	Size int64
	// Template is set if Pod is the template of another object. The owner walk starts at that
	// object.
	Template *Template
	// Maker is set if Creator is the user that creates the template's Pods. It is the kind of their
	// controller.
	Maker *schema.GroupKind
	// BeforeMutation is set if the Pod has not passed the mutating webhook. It is then evaluated as
	// it would be after injection.
	BeforeMutation bool
	// Devices, if set, returns the extended resources that the Pod requests. It is called only to choose
	// a fix, so the containers of a valid Pod are never decoded.
	Devices func() []string
	// runtimeClass is the RuntimeClass whose scheduling fields were merged into the Pod.
	runtimeClass string
	// defaulted is set if a template has the tolerations that built-in admission adds to its Pods.
	defaulted bool
	// ready is set when an update removes the last scheduling gate. Checks that were final at
	// creation are not repeated.
	ready *gateRemoval
	// changesBinary is set when an update changes the binary-affinity value.
	changesBinary bool
	// mutated is set while a new Pod that has just passed the mutating webhook is validated.
	mutated bool
	// writesTemplate is set when the classes are injected into the template itself.
	writesTemplate bool
}

// gateRemoval holds the warnings from the earlier steps of such an update.
type gateRemoval struct{ notes []string }

// Template locates a Pod template: the object that holds it, and its path in that object.
type Template struct {
	Owner *lineage.Object
	Path  string // such as spec.template
	// Generation is the owner's metadata.generation.
	Generation int64
	// Fields maps Pod fields to their paths in the owner, where those are not below Path. Operators'
	// custom resources need this.
	Fields map[string]string
	// OldAnnotations are the annotations of the owner before an update. It is nil for a create.
	OldAnnotations map[string]string
	// JobClass is the class annotation in a CronJob's jobTemplate, where it has no effect.
	JobClass string
}

// Field returns the path in the owner at which a Pod field is set.
func (t *Template) Field(field string) string {
	if place, ok := t.Fields[field]; ok {
		return place
	}
	return t.Path + "." + field
}

// Creator is the authenticated user who sent the request. For an update, that is not the Pod's
// creator.
type Creator struct {
	Username string   `json:"username"`
	Groups   []string `json:"groups"`
}

// Pod holds the Pod fields that are evaluated. It decodes from the JSON of a Pod.
type Pod struct {
	Metadata Metadata `json:"metadata"`
	Spec     Spec     `json:"spec"`

	Status bounded.Unread `json:"status,omitzero"`
}

// Spec holds the PodSpec fields that are evaluated.
type Spec struct {
	affinityclass.Constraints
	NodeName        string                     `json:"nodeName"`
	Tolerations     []corev1.Toleration        `json:"tolerations"`
	SchedulingGates []corev1.PodSchedulingGate `json:"schedulingGates"`

	TopologySpreadConstraints []corev1.TopologySpreadConstraint `json:"topologySpreadConstraints,omitempty"`
	RuntimeClassName          string                            `json:"runtimeClassName,omitempty"`
	// Claims holds the volumes that name a claim. It takes the place of Bulk.Volumes.
	Claims claimVolumes `json:"volumes,omitzero"`
	Bulk
}

// Bulk names the largest PodSpec fields, so that the decoder skips them.
type Bulk struct {
	Containers     bounded.Unread `json:"containers,omitzero"`
	InitContainers bounded.Unread `json:"initContainers,omitzero"`
	Volumes        bounded.Unread `json:"volumes,omitzero"`
}

// Unfinished holds the Pod fields that labels and binary affinity are derived from. It decodes from the JSON of a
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

// Pod converts the fields to a Pod.
func (u *Unfinished) Pod() Pod {
	pod := Pod{Metadata: u.Metadata}
	if a := u.Spec.Affinity; a != nil {
		pod.Spec.Affinity = &affinityclass.Affinity{PodAffinity: a.PodAffinity, PodAntiAffinity: a.PodAntiAffinity}
	}
	return pod
}

// gated reports whether the Pod has scheduling gates, so its constraints can still change. A
// template is always evaluated as it is.
func (r *Request) gated() bool { return r.Template == nil && len(r.Pod.Spec.SchedulingGates) > 0 }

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

// NotBefore returns now, or the creation timestamp if that is later. The API server sets the
// timestamp, so a slow local clock cannot extend an exemption.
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

// displayName returns the name for messages. It uses the generateName prefix if there is one,
// because the random suffix would make every retry a new Event.
func (r *Request) displayName() string {
	name := r.Pod.Metadata.Name
	if prefix := r.Pod.Metadata.GenerateName; prefix != "" {
		name = prefix + "*"
	}
	return name
}

// Subject returns the object at which the owner walk starts.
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

// creation returns the facts that exemptions match on.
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

// isMirrorPod reports whether a node is creating the mirror of a static Pod. Anyone can write the
// annotation, so the creator must be in the system:nodes group. An update never counts.
func (r *Request) isMirrorPod() bool {
	if r.ready != nil || r.changesBinary {
		return false
	}
	_, marked := r.Pod.Metadata.Annotations[lineage.AnnotationMirrorPod]
	return marked && slices.Contains(r.Creator.Groups, "system:nodes")
}
