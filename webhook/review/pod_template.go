package review

import (
	"errors"
	"fmt"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/fix"
)

// This file turns the Pod template of a workload into a request that can be evaluated like a Pod.

// ErrNoTemplate is returned for a kind that has no Pod template.
var ErrNoTemplate = errors.New("this endpoint validates only objects with a Pod template")

// NewTemplate returns the Request for the Pod template of a workload, given as JSON. The error is
// ErrNoTemplate, a *bounded.TooMany, or a decoding error.
func NewTemplate(namespace, group string, object []byte) (*Request, error) {
	var head struct {
		templateOwner
		Spec bounded.Unread `json:"spec"`
	}
	if err := bounded.Unmarshal(object, &head, 0); err != nil {
		return nil, fmt.Errorf("read the object: %w", err)
	}
	template, ok, err := workload.Find(schema.GroupKind{Group: group, Kind: head.Kind}, object)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, ErrNoTemplate
	}
	req := head.request(namespace, group, template.Path)
	if err := bounded.Unmarshal(template.JSON, &req.Pod, 0); err != nil {
		return nil, templateError(template.Path, err)
	}
	req.addClaimTemplates(object)
	if devices := fix.Devices(template.JSON); len(devices) > 0 { // read now, so that the request does not keep the JSON
		req.Devices = func() []string { return devices }
	}
	if req.Template.Owner.GroupKind == (schema.GroupKind{Group: "batch", Kind: "CronJob"}) {
		req.Template.JobClass, err = jobTemplateClass(object)
	}
	return req, err
}

// jobTemplateClass returns the class annotation that a CronJob gives its Jobs.
func jobTemplateClass(cronJob []byte) (string, error) {
	var head struct {
		Spec struct {
			JobTemplate struct {
				Metadata Metadata       `json:"metadata"`
				Spec     bounded.Unread `json:"spec"`
			} `json:"jobTemplate"`
		} `json:"spec"`
	}
	if err := bounded.Unmarshal(cronJob, &head, 0); err != nil {
		return "", fmt.Errorf("read spec.jobTemplate.metadata: %w", err)
	}
	return head.Spec.JobTemplate.Metadata.Annotations[policy.ClassAnnotation], nil
}

// templateOwner holds the fields of a workload that are needed besides its template.
type templateOwner struct {
	Kind     string `json:"kind"`
	Metadata struct {
		Metadata
		Generation int64 `json:"generation"`
	} `json:"metadata"`
}

func (o *templateOwner) request(namespace, group, path string) *Request {
	meta := &o.Metadata
	return &Request{Namespace: namespace, Template: &Template{
		Path: path, Generation: meta.Generation,
		Owner: &lineage.Object{GroupKind: schema.GroupKind{Group: group, Kind: o.Kind}, Namespace: namespace, Name: meta.Name, UID: meta.UID,
			Labels: meta.Labels, Annotations: meta.Annotations, Owners: meta.OwnerReferences},
	}}
}

// templateError adds the template's path to a decoding error.
func templateError(path string, err error) error {
	var many *bounded.TooMany
	if errors.As(err, &many) {
		return &bounded.TooMany{Place: path + "." + many.Place, Names: many.Names}
	}
	return fmt.Errorf("read %s: %w", path, err)
}
