package state

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// ReleaseShape has all that is looked at of a release that is cut: no more needs to be decoded.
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
		"status": {"observedGeneration": nil, "conditions": list("type", "status", "message")},
	}.With("apiVersion", "kind")
}

// cutRelease keeps what lineage reads of it: of the metadata what
// lineage.FromRelease has, spec.targetNamespace, that there is a spec.kubeConfig, of which
// kinds spec.valuesFrom is, the name of the chart, status.observedGeneration and the Ready
// condition. Values, which may be large or
// secret, are dropped, but for the class that they name and what a platform's Tenant says
// of classes.
func cutRelease(options Options, object client.Object) {
	release, ok := object.(*unstructured.Unstructured)
	if !ok {
		return
	}
	read := lineage.FromRelease(release, release.Object)
	release.SetLabels(read.Labels)
	release.SetAnnotations(read.Annotations)
	release.SetOwnerReferences(read.Owners)
	release.SetManagedFields(nil)
	release.SetFinalizers(nil)
	kept := map[string]any{
		"apiVersion": release.Object["apiVersion"], "kind": release.Object["kind"], "metadata": release.Object["metadata"],
	}
	if spec, ok := release.Object["spec"].(map[string]any); ok {
		kept["spec"] = cutSpec(options, release, spec)
	}
	if status, ok := release.Object["status"].(map[string]any); ok {
		kept["status"] = cutStatus(status)
	}
	release.Object = kept
}

func cutSpec(options Options, release *unstructured.Unstructured, spec map[string]any) map[string]any {
	kept := map[string]any{}
	if target, ok := spec["targetNamespace"]; ok {
		kept["targetNamespace"] = target
	}
	if spec["kubeConfig"] != nil {
		kept["kubeConfig"] = map[string]any{}
	}
	if _, tenant := tenantName(release.GetLabels(), release.GetName()); tenant && options.Tenants == FromReleases && spec["values"] != nil {
		kept["values"] = cutValues(spec["values"])
	}
	keepClass(kept, spec)
	keepDelivery(kept, lineage.ReadRelease(release.Object))
	return kept
}

// keepDelivery keeps where a class may be named beside the values, and how it reaches the
// chart.
func keepDelivery(kept map[string]any, whole *lineage.Release) {
	var from []any
	for _, kind := range whole.TakesFrom {
		from = append(from, map[string]any{"kind": kind})
	}
	if from != nil {
		kept["valuesFrom"] = from
	}
	if name := whole.Chart; name != "" && len(name) <= longestName {
		kept["chartRef"] = map[string]any{"name": name}
	}
	if !whole.Given {
		return
	}
	values, ok := kept["values"].(map[string]any)
	if !ok {
		values = map[string]any{}
		kept["values"] = values
	}
	values["_scheduling"] = true
}

// keepClass keeps of the values the class that they name, and of what names none that it
// is there.
func keepClass(kept, spec map[string]any) {
	values, _ := spec["values"].(map[string]any)
	class, found := values[classValue]
	if !found || class == nil {
		return
	}
	if name, ok := class.(string); !ok || len(name) > longestName {
		class = false
	}
	if into, ok := kept["values"].(map[string]any); ok {
		into[classValue] = class
		return
	}
	kept["values"] = map[string]any{classValue: class}
}

// classValue is the value by which a release names its class.
const classValue = "affinityClass"

const longestName = 253 // characters, of any object

// cutValues keeps of the values of a Tenant's release what restricts its namespace.
// Values that are no object stay what they are, for whoever reads them to see.
func cutValues(stored any) any {
	values, ok := stored.(map[string]any)
	if !ok {
		return ""
	}
	kept := map[string]any{}
	for _, key := range []string{allowedValue, defaultValue} {
		if value, ok := values[key]; ok {
			kept[key] = shortened(value)
		}
	}
	return kept
}

// shortened keeps a list as long as one may be; a longer one, which nobody may have, and
// a text longer than a name become a text that names nothing.
func shortened(value any) any {
	if list, ok := value.([]any); ok && len(list) > tenantv1.MaxAllowedClasses {
		return ""
	}
	if text, ok := value.(string); ok && len(text) > longestName {
		return ""
	}
	return value
}

func cutStatus(status map[string]any) map[string]any {
	kept := map[string]any{}
	if observed, ok := status["observedGeneration"]; ok {
		kept["observedGeneration"] = observed
	}
	conditions, _ := status["conditions"].([]any)
	for _, each := range conditions {
		condition, _ := each.(map[string]any)
		if condition["type"] == "Ready" {
			short := map[string]any{"type": "Ready", "status": condition["status"]}
			if lineage.Refuses(condition["message"]) {
				short["message"] = "additional properties '_scheduling' not allowed"
			}
			kept["conditions"] = []any{short}
		}
	}
	return kept
}
