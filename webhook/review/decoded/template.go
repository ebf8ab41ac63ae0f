package decoded

import (
	"errors"
	"fmt"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// Template locates a Pod template: the object that holds it, and its path in that object.
type Template struct {
	Owner *lineage.Object
	Path  string // such as spec.template
	// Generation is the owner's metadata.generation.
	Generation int64
	// Fields maps Pod fields to their paths in the owner, where those are not below Path. Operators'
	// custom resources need this.
	Fields map[string]string
	// SpecUnknown is set if Owner is an operator's resource of which only the metadata was read.
	SpecUnknown bool
	// OldAnnotations are the annotations of the owner before an update. It is nil for a create.
	OldAnnotations map[string]string
	// Child is the workload through which Owner creates its Pods, if that has a class annotation. For a CronJob,
	// it is the next Job, which has no name.
	Child *lineage.Object
	// JobClass is the class annotation in a CronJob's jobTemplate. A review reads it from Child.
	JobClass string
	// ClaimTemplates are the volumeClaimTemplates of a StatefulSet.
	ClaimTemplates []ClaimTemplate
	// AssumeWrite evaluates a stored Owner as if it were being written again. See AsWritten.
	AssumeWrite bool
}

// IsBeingWritten reports whether the template stands for a write that has yet to happen: Owner is a manifest, which has
// no UID, or AssumeWrite is set. The webhook injects the template of a DaemonSet only in a write. An admission request for
// an update is a write too, but the request says so, and not its template.
func (t *Template) IsBeingWritten() bool { return t.AssumeWrite || t.Owner.UID == "" }

// AsWritten returns a copy of the template for which IsBeingWritten is true.
func (t *Template) AsWritten() *Template {
	written := *t
	written.AssumeWrite = true
	return &written
}

// Field returns the path in the owner at which a Pod field is set.
func (t *Template) Field(field string) string {
	if place, ok := t.Fields[field]; ok {
		return place
	}
	return t.Path + "." + field
}

// IsOperatorResource reports whether t stands for Pods that an operator builds, so that only a part of their spec is
// known, or none. t may be nil.
func (t *Template) IsOperatorResource() bool { return t != nil && (t.SpecUnknown || t.Fields != nil) }

// ErrNoTemplate is returned for a kind that has no Pod template.
var ErrNoTemplate = errors.New("this endpoint validates only objects with a Pod template")

// Workload is the Pod template of a workload.
type Workload struct {
	Pod      Pod
	Template *Template
	Devices  []string // the extended resources that its Pods request
}

// ReadWorkload returns the Pod template of a workload, given as JSON. The error is
// ErrNoTemplate, a *bounded.TooMany, or a decoding error.
func ReadWorkload(namespace, group string, object []byte) (*Workload, error) {
	// Read the kind and the metadata first. bounded.Unread skips the spec.
	var head struct {
		templateOwner
		Spec bounded.Unread `json:"spec"`
	}
	if err := bounded.Unmarshal(object, &head, bounded.WholeText); err != nil {
		return nil, fmt.Errorf("read the object: %w", err)
	}

	template, ok, err := workload.Find(schema.GroupKind{Group: group, Kind: head.Kind}, object)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, ErrNoTemplate
	}

	meta := &head.Metadata
	owner := &lineage.Object{
		GroupKind: schema.GroupKind{Group: group, Kind: head.Kind}, Namespace: namespace, Name: meta.Name, UID: meta.UID,
		Labels: meta.Labels, Annotations: meta.Annotations, Owners: meta.OwnerReferences,
	}
	w := &Workload{Template: &Template{Owner: owner, Path: template.Path, Generation: meta.Generation}}
	if err := Unmarshal(template.JSON, &w.Pod, bounded.WholeText); err != nil {
		if many, ok := errors.AsType[*bounded.TooMany](err); ok {
			return nil, &bounded.TooMany{Place: template.Path + "." + many.Place, Names: many.Names}
		}
		return nil, fmt.Errorf("read %s: %w", template.Path, err)
	}

	w.addClaimTemplates(object)
	if owner.GroupKind == DaemonSetKind {
		// Decoding sets Host only for hostNetwork. A hostPath volume also makes a DaemonSet's Pod a node agent.
		w.Pod.Spec.Host = IsHostPod(template.JSON)
	}
	w.Devices = fixbuilder.Devices(template.JSON) // read now, so that the request does not keep the JSON
	if owner.GroupKind == (schema.GroupKind{Group: "batch", Kind: "CronJob"}) {
		err = w.Template.setNextJob(object)
	}
	return w, err
}

// setNextJob records the class annotation that a CronJob gives its Jobs.
func (t *Template) setNextJob(cronJob []byte) error {
	var head struct {
		Spec struct {
			JobTemplate struct {
				Metadata Metadata       `json:"metadata"`
				Spec     bounded.Unread `json:"spec"`
			} `json:"jobTemplate"`
		} `json:"spec"`
	}
	if err := bounded.Unmarshal(cronJob, &head, bounded.WholeText); err != nil {
		return fmt.Errorf("read spec.jobTemplate.metadata: %w", err)
	}

	if class, isAnnotated := head.Spec.JobTemplate.Metadata.Annotations[policy.ClassAnnotation]; isAnnotated {
		t.Child = &lineage.Object{GroupKind: JobKind, Namespace: t.Owner.Namespace, Annotations: map[string]string{policy.ClassAnnotation: class}}
		t.JobClass = class
	}
	return nil
}

// templateOwner holds the fields of a workload that are needed besides its template.
type templateOwner struct {
	Kind     string `json:"kind"`
	Metadata struct {
		Metadata
		Generation int64 `json:"generation"`
	} `json:"metadata"`
}
