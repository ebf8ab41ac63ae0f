package lineage

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// FromMeta describes an object by its metadata. The result shares the maps with
// it, and has of the owners those that a walk may come to.
func FromMeta(kind schema.GroupKind, meta metav1.Object) *Object {
	return &Object{
		GroupKind:   kind,
		Namespace:   meta.GetNamespace(),
		Name:        meta.GetName(),
		UID:         meta.GetUID(),
		Labels:      meta.GetLabels(),
		Annotations: meta.GetAnnotations(),
		Owners:      followed(meta.GetOwnerReferences()),
	}
}

// FromRelease describes a decoded HelmRelease, with the labels and annotations that are read of one.
func FromRelease(meta metav1.Object, content map[string]any) *Object {
	object := FromMeta(HelmRelease, meta)
	object.Release = ReadRelease(content)
	object.Labels, object.Annotations = only(object.Labels, releaseLabels...), only(object.Annotations, releaseAnnotations...)
	return object
}

// ReleaseKeys are those of a release's labels and annotations that FromRelease reads.
func ReleaseKeys() []string { return slices.Concat(releaseLabels, releaseAnnotations) }

// ReadRelease takes what a walk needs from a decoded HelmRelease. It is lenient:
// a field of the wrong type counts as absent, except spec.kubeConfig, where any
// value but null means a release that deploys to another cluster.
func ReadRelease(content map[string]any) *Release {
	meta, spec, status := child(content, "metadata"), child(content, "spec"), child(content, "status")
	release := &Release{
		Remote:             spec["kubeConfig"] != nil,
		Terminating:        meta["deletionTimestamp"] != nil,
		Generation:         integer(meta["generation"]),
		ObservedGeneration: integer(status["observedGeneration"]),
		Ready:              ready(status["conditions"]),
		TakesFrom:          takesFrom(spec["valuesFrom"]),
	}
	release.Chart, release.Given = chartOf(spec), child(spec, "values")["_scheduling"] != nil
	release.TargetNamespace, _ = spec["targetNamespace"].(string)
	release.Class = className(child(spec, "values")["affinityClass"])
	release.Closed = !release.Ready && IsClosedSchemaMessage(readyCondition(status["conditions"])["message"])
	return release
}

// className reads the class that values name. What cannot name one is told apart from
// what names none.
func className(value any) string {
	name, ok := value.(string)
	if value != nil && !ok {
		return NoClassName
	}
	return ClassName(name)
}

// ClassName is a text that names a class, or NoClassName: it is repeated in answers and logs.
func ClassName(text string) string {
	const longest = 253 // of the name of any object
	if len(text) > longest {
		return NoClassName
	}
	return text
}

// chartOf is the name of the chart in a source, or that of a source of one chart.
func chartOf(spec map[string]any) string {
	if name, _ := child(child(spec, "chart"), "spec")["chart"].(string); name != "" {
		return name
	}
	name, _ := child(spec, "chartRef")["name"].(string)
	return name
}

// takesFrom are the kinds of the references that may name a class: one with another target
// than that value cannot.
func takesFrom(list any) []string {
	references, _ := list.([]any)
	var kinds []string
	for _, each := range references {
		reference, _ := each.(map[string]any)
		kind, _ := reference["kind"].(string)
		if target := reference["targetPath"]; kind != "" && (target == nil || target == "" || target == "affinityClass") && !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

func child(content map[string]any, key string) map[string]any {
	found, _ := content[key].(map[string]any)
	return found
}

// integer reads a number as whichever type the decoder chose.
func integer(value any) int64 {
	switch number := value.(type) {
	case int64:
		return number
	case float64:
		return int64(number)
	}
	return 0
}

func ready(conditions any) bool {
	return readyCondition(conditions)["status"] == string(metav1.ConditionTrue)
}

func readyCondition(conditions any) map[string]any {
	list, _ := conditions.([]any)
	for _, each := range list {
		condition, _ := each.(map[string]any)
		if condition["type"] == "Ready" {
			return condition
		}
	}
	return nil
}

// IsClosedSchemaMessage says whether a message of a condition is Helm's about a schema of values that
// forbids the key _scheduling.
func IsClosedSchemaMessage(message any) bool {
	text, _ := message.(string)
	return strings.Contains(text, "_scheduling") && strings.Contains(text, "dditional propert")
}
