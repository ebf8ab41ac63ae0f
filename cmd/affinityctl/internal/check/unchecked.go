package check

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file reports objects that may create Pods but have no Pod template that can be evaluated.

// NotChecked is the reason for an object that may create Pods that could not be evaluated. It occurs
// only for files, because the server sees the Pods themselves.
const NotChecked review.Reason = "NotChecked"

// PodFields returns the sorted field names that suggest that an object creates Pods.
func PodFields() []string {
	return []string{
		"affinity", "container", "containers", "initContainers", "nodeAffinity", "nodeSelector", "podAntiAffinity",
		"podSpec", "podTemplate", "tolerations", "topologySpreadConstraints",
	}
}

// findPodField returns the path of one of the PodFields in the object, or "". It ignores metadata and
// status.
func findPodField(object []byte) string {
	mentioned := func(field string) bool { return bytes.Contains(object, []byte(`"`+field+`"`)) }
	if !slices.ContainsFunc(PodFields(), mentioned) {
		return ""
	}
	var fields map[string]any
	if json.Unmarshal(object, &fields) != nil {
		return ""
	}
	delete(fields, "metadata")
	delete(fields, "status")
	return findField(fields, "")
}

// findField returns the first path, in sorted order, that ends in one of the PodFields.
func findField(value any, path string) string {
	switch value := value.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			below := strings.TrimPrefix(path+"."+name, ".")
			if slices.Contains(PodFields(), name) && isObjectOrList(value[name]) {
				return below
			}
			if found := findField(value[name], below); found != "" {
				return found
			}
		}
	case []any:
		for i, element := range value {
			if found := findField(element, fmt.Sprintf("%s[%d]", path, i)); found != "" {
				return found
			}
		}
	}
	return ""
}

// isObjectOrList reports whether a value has a type that the PodFields have in a Pod.
func isObjectOrList(value any) bool {
	switch value.(type) {
	case map[string]any, []any:
		return true
	}
	return false
}

// unknownWorkloadMessage explains why an object of an unknown kind is assumed to create Pods.
func (i *Item) unknownWorkloadMessage() string {
	return fmt.Sprintf("%s looks like a Pod field, but the Pod templates of kind %s are unknown; describe the kind in a --paths file",
		i.podField, i.document.Object.GroupKind)
}

func (i *Item) notChecked(path, why string) Result {
	return Unlooked(audit.ObjectOf(&i.document), i.source(), path, why)
}

// Unlooked returns the Unknown result for an object whose Pods were not checked.
func Unlooked(object audit.Object, source Source, path, why string) Result {
	title := object.Kind + " " + object.Name
	if object.Namespace != "" {
		title = object.Kind + " " + object.Namespace + "/" + object.Name
	}
	return Result{
		Object: object, Path: path, Verdict: review.Unknown, Reason: NotChecked, Source: source,
		Violations: []affinityclass.Violation{}, Message: title + ": not checked: " + why,
	}
}
