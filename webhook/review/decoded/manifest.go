package decoded

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// This file finds out which scheduling fields of a workload's template come from its author's manifest. An
// update alone does not show that, because setting a field to its injected value changes nothing.
//
// The author controls the annotation and the managedFields that are read here. Forging them gains nothing: they only
// keep constraints that would otherwise be removed.

// Manifest holds the fields of a template that its author is known to set.
type Manifest struct {
	Spec
	// MayBeInjected is set if the values come from the submitted object. The API server calls the webhook more
	// than once, so they may include what an earlier call has put back.
	MayBeInjected bool
}

// LastApplied returns the template's spec in the manifest of the last client-side apply, or nil.
func (t *Template) LastApplied() *Manifest {
	text, found := t.Owner.Annotations[corev1.LastAppliedConfigAnnotation]
	if !found {
		return nil
	}

	var manifest struct {
		Spec struct {
			Template Pod `json:"template"`
		} `json:"spec"`
	}
	if err := Unmarshal([]byte(text), &manifest, bounded.WholeText); err != nil {
		return nil
	}

	// A manifest that was exported from a cluster has an injection, which is not its author's.
	applied := &manifest.Spec.Template
	applied.Edit(affinityclass.RecordedInjection(applied.Metadata.Annotations).Revert)
	return &Manifest{Spec: applied.Spec}
}

// managedFields is an entry of metadata.managedFields.
type managedFields struct {
	Manager   string        `json:"manager"`
	Operation string        `json:"operation"`
	Time      string        `json:"time"` // in UTC, so it sorts as text
	Fields    appliedFields `json:"fieldsV1"`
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
func Applied(object []byte, manager string, submitted *Pod) *Manifest {
	var workload struct {
		Metadata struct {
			ManagedFields []managedFields `json:"managedFields"`
		} `json:"metadata"`
		Spec bounded.Unread `json:"spec"`
	}
	if manager == "" || bounded.Unmarshal(object, &workload, bounded.WholeText) != nil {
		return nil
	}

	entries := map[string]managedFields{} // the manager's entries, by operation
	for _, entry := range workload.Metadata.ManagedFields {
		if entry.Manager == manager {
			entries[entry.Operation] = entry
		}
	}
	applied, found := entries["Apply"]
	// If Helm returns to client-side updates, its Apply entry stays beside a newer Update entry.
	isOutdated := applied.Time != "" && entries["Update"].Time > applied.Time
	if !found || isOutdated {
		return nil
	}

	// A field of owned is not nil if the manager owns it. The value is in the submitted template.
	owned := applied.Fields.Spec.Template.Spec
	manifest := &Manifest{MayBeInjected: true}
	if owned.NodeSelector != nil {
		manifest.NodeSelector = submitted.Spec.NodeSelector
	}
	if owned.Tolerations != nil {
		manifest.Tolerations = submitted.Spec.Tolerations
	}
	if owned.Affinity.NodeAffinity.Required != nil {
		manifest.Affinity = &affinityclass.Affinity{NodeAffinity: &affinityclass.NodeAffinity{Required: submitted.Spec.RequiredNodeAffinity()}}
	}
	return manifest
}
