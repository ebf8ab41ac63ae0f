package state

import (
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// ReleaseShape returns the fields of a HelmRelease that are decoded and cached. Values can be large
// or secret, so it includes only those that name a class or configure a Tenant's classes.
func ReleaseShape() bounded.Shape {
	type of = bounded.Shape
	list := func(fields ...string) of { return of{bounded.First: of{}.With(fields...)} }
	keys := of{}.With(lineage.ReleaseKeys()...)
	return of{
		"metadata": of{"labels": keys, "annotations": keys, "ownerReferences": list("apiVersion", "kind", "name", "uid", "controller", "blockOwnerDeletion")}.
			With("namespace", "name", "uid", "resourceVersion", "generation", "creationTimestamp", "deletionTimestamp"),
		"spec": {
			"targetNamespace": nil, "kubeConfig": nil, "chart": {"spec": {"chart": nil}}, "chartRef": {"name": nil}, "valuesFrom": list("kind", "targetPath"),
			"values": {classValue: nil, "_scheduling": nil, allowedValue: list(), defaultValue: nil},
		},
		"status": {"observedGeneration": nil, "conditions": list("type", "status", "message"), "history": list("chartName")},
	}.With("apiVersion", "kind")
}

var releaseShape = ReleaseShape()

// classValue is the key in a release's values that names its class.
const classValue = "affinityClass"

// stripRelease keeps the fields in ReleaseShape. It also reduces annotations, owners, valuesFrom,
// history and conditions, which can be long, to what lineage.FromRelease extracts from them.
func stripRelease(options Options, object client.Object) {
	release, ok := object.(*unstructured.Unstructured)
	if !ok {
		return
	}
	read := lineage.FromRelease(release, release.Object)
	release.Object, _ = applyShape(releaseShape, release.Object).(map[string]any)
	release.SetAnnotations(read.Annotations)
	release.SetOwnerReferences(read.Owners)
	spec, _ := release.Object["spec"].(map[string]any)
	if values, ok := spec["values"].(map[string]any); ok && !options.Tenants.Is(read) {
		delete(values, allowedValue)
	}
	if spec["valuesFrom"] != nil {
		from := []any{}
		for _, kind := range read.Release.TakesFrom {
			from = append(from, map[string]any{"kind": kind})
		}
		spec["valuesFrom"] = from
	}
	status, _ := release.Object["status"].(map[string]any)
	if status["conditions"] != nil {
		status["conditions"] = []any{readyCondition(read.Release)}
	}
	if delete(status, "history"); read.Release.InstalledChart != "" {
		status["history"] = applyShape(releaseShape["status"]["history"], []any{map[string]any{"chartName": read.Release.InstalledChart}})
	}
}

// readyCondition returns the smallest condition that lineage.FromRelease reads like the original.
func readyCondition(of *lineage.Release) map[string]any {
	switch {
	case of.Ready:
		return map[string]any{"type": "Ready", "status": "True"}
	case len(of.RejectedValues) > 0:
		return map[string]any{"type": "Ready", "message": "at '': additional properties '" + strings.Join(of.RejectedValues, "', '") + "' not allowed"}
	}
	return map[string]any{}
}

// applyShape returns the parts of a value that a shape selects. It truncates strings and lists to
// one more than their valid maximum, so that an invalid value stays invalid.
func applyShape(shape bounded.Shape, value any) any {
	const maxNameLength = 253
	switch value := value.(type) {
	case map[string]any:
		kept := map[string]any{}
		for name, of := range shape {
			if field, there := value[name]; there {
				kept[name] = applyShape(of, field)
			}
		}
		return kept
	case []any:
		kept := []any{}
		for i := 0; shape[bounded.First] != nil && i < min(len(value), tenantv1.MaxAllowedClasses+1); i++ {
			kept = append(kept, applyShape(shape[bounded.First], value[i]))
		}
		return kept
	case string:
		return strings.Clone(value[:min(len(value), maxNameLength+1)])
	}
	return value
}
