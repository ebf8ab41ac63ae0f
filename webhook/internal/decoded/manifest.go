package decoded

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// This file finds out which scheduling fields of a workload's template come from its author's manifest. An
// update alone does not show that, because setting a field to its injected value changes nothing.
//
// The author can write all of this. It only keeps constraints that would otherwise be removed.

// LastApplied returns the template's spec in the manifest of the last client-side apply, or nil.
func LastApplied(template *Template) *Spec {
	text, found := template.Owner.Annotations[corev1.LastAppliedConfigAnnotation]
	if !found {
		return nil
	}
	var manifest struct {
		Spec struct {
			Template Pod `json:"template"`
		} `json:"spec"`
	}
	if err := bounded.Unmarshal([]byte(text), &manifest, 0); err != nil {
		return nil
	}
	// A manifest that was exported from a cluster has an injection, which is not its author's.
	applied := &manifest.Spec.Template
	Edit(applied, affinityclass.RecordedInjection(applied.Metadata.Annotations).Revert)
	return &applied.Spec
}

type fieldManagerKey struct{}

// WithFieldManager returns a context for the review of a request by that field manager.
func WithFieldManager(ctx context.Context, manager string) context.Context {
	return context.WithValue(ctx, fieldManagerKey{}, manager)
}

// FieldManager returns the field manager of the request, or "".
func FieldManager(ctx context.Context) string {
	manager, _ := ctx.Value(fieldManagerKey{}).(string)
	return manager
}

// appliedFields holds the ownership of the scheduling fields in an entry of metadata.managedFields.
type appliedFields struct {
	Spec struct {
		Template struct {
			Spec struct {
				NodeSelector *bounded.Unread `json:"f:nodeSelector"`
				Tolerations  *bounded.Unread `json:"f:tolerations"`
				Affinity     struct {
					NodeAffinity struct {
						Required *bounded.Unread `json:"f:requiredDuringSchedulingIgnoredDuringExecution"`
					} `json:"f:nodeAffinity"`
				} `json:"f:affinity"`
			} `json:"f:spec"`
		} `json:"f:template"`
	} `json:"f:spec"`
}

// Applied returns the fields of a submitted template that a field manager sets with server-side apply, or nil
// if it does not apply the workload. Each of these fields is atomic, so in a request of that manager it has
// exactly the value of the manifest. object is the JSON of the workload.
func Applied(object []byte, manager string, submitted *Pod) *Spec {
	var workload struct {
		Metadata struct {
			ManagedFields []struct {
				Manager   string        `json:"manager"`
				Operation string        `json:"operation"`
				Fields    appliedFields `json:"fieldsV1"`
			} `json:"managedFields"`
		} `json:"metadata"`
		Spec bounded.Unread `json:"spec"`
	}
	if manager == "" || bounded.Unmarshal(object, &workload, 0) != nil {
		return nil
	}
	for _, entry := range workload.Metadata.ManagedFields {
		if entry.Manager != manager || entry.Operation != "Apply" {
			continue
		}
		owned, manifest := entry.Fields.Spec.Template.Spec, &Spec{}
		if owned.NodeSelector != nil {
			manifest.NodeSelector = submitted.Spec.NodeSelector
		}
		if owned.Tolerations != nil {
			manifest.Tolerations = submitted.Spec.Tolerations
		}
		if owned.Affinity.NodeAffinity.Required != nil {
			manifest.Affinity = &affinityclass.Affinity{NodeAffinity: &affinityclass.NodeAffinity{Required: Required(submitted)}}
		}
		return manifest
	}
	return nil
}
