package review

import (
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// HelmRelease holds the HelmRelease fields that are evaluated. It decodes from the JSON of a
// HelmRelease.
type HelmRelease struct {
	Metadata struct {
		Metadata
		Generation        int64      `json:"generation"`
		DeletionTimestamp *time.Time `json:"deletionTimestamp"`
	} `json:"metadata"`
	Spec struct {
		Values          jsontext.Value `json:"values"`     // the CRD allows any JSON here
		KubeConfig      jsontext.Value `json:"kubeConfig"` // set if the release deploys to another cluster
		TargetNamespace string         `json:"targetNamespace"`
		ValuesFrom      jsontext.Value `json:"valuesFrom"`
		PostRenderers   jsontext.Value `json:"postRenderers"`
		Chart           struct {
			Spec struct {
				Chart string `json:"chart"`
			} `json:"spec"`
		} `json:"chart"`
		ChartRef struct {
			Name string `json:"name"`
		} `json:"chartRef"`
	} `json:"spec"`
	Status struct {
		ObservedGeneration int64 `json:"observedGeneration"`
		Conditions         []struct {
			Type    string `json:"type"`
			Status  string `json:"status"`
			Message string `json:"message"`
		} `json:"conditions"`
	} `json:"status"`

	read *decodedValues // decoded on first use, because values can be large
}

// decodedValues caches the class-related values. The object field is true if spec.values is an
// object or absent.
type decodedValues struct {
	values values
	object bool
}

// object converts the release for the owner walk.
func (h *HelmRelease) object(namespace string) *lineage.Object {
	meta := &h.Metadata
	release := &lineage.Release{
		TargetNamespace: h.Spec.TargetNamespace, Remote: h.remote(), Terminating: meta.DeletionTimestamp != nil,
		Generation: meta.Generation, ObservedGeneration: h.Status.ObservedGeneration,
	}
	for _, condition := range h.Status.Conditions {
		if condition.Type == "Ready" {
			release.Ready = condition.Status == "True"
			release.Closed = !release.Ready && lineage.IsClosedSchemaMessage(condition.Message)
		}
	}
	return &lineage.Object{
		GroupKind: lineage.HelmRelease, Namespace: namespace, Name: meta.Name, UID: meta.UID,
		Labels: meta.Labels, Annotations: meta.Annotations, Owners: meta.OwnerReferences, Release: release,
	}
}

// failed reports whether the Ready condition is False.
func (h *HelmRelease) failed() bool {
	for _, condition := range h.Status.Conditions {
		if condition.Type == "Ready" {
			return condition.Status == "False"
		}
	}
	return false
}

func (h *HelmRelease) remote() bool { return !empty(h.Spec.KubeConfig) }

func (h *HelmRelease) derived() policy.Derived {
	return policy.ReadDerived(h.Metadata.Labels, h.Metadata.Annotations)
}

// values holds the two keys of spec.values that concern the class.
type values struct {
	AffinityClass jsontext.Value `json:"affinityClass"`
	Scheduling    jsontext.Value `json:"_scheduling"`
}

// empty reports whether a JSON value is absent or null.
func empty(value jsontext.Value) bool { return len(value) == 0 || value.Kind() == 'n' }

// sameJSON reports whether two JSON values are equal, ignoring formatting and key order.
func sameJSON(a, b jsontext.Value) bool {
	if empty(a) || empty(b) {
		return empty(a) == empty(b)
	}
	return bounded.Canonical(a) == bounded.Canonical(b)
}
