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

// NotChecked is the reason of a result about a kind that seems to make Pods and that
// nothing is known of. It is of files alone: the server sees the Pods themselves.
const NotChecked review.Reason = "NotChecked"

// PodFields are the fields by which an object shows that Pods come of it, sorted.
func PodFields() []string {
	return []string{
		"affinity", "container", "containers", "initContainers", "nodeAffinity", "nodeSelector", "podAntiAffinity",
		"podSpec", "podTemplate", "tolerations", "topologySpreadConstraints",
	}
}

// podLike is the path of a field by which the object shows that Pods come of it;
// empty when there is none. It looks at no metadata and no status.
func podLike(object []byte) string {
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

// findField is the first path, in the order of names, that ends in such a field.
func findField(value any, path string) string {
	switch value := value.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			below := strings.TrimPrefix(path+"."+name, ".")
			if slices.Contains(PodFields(), name) && isPart(value[name]) {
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

// isPart says whether a value can be a part of a Pod: they are objects and lists.
func isPart(value any) bool {
	switch value.(type) {
	case map[string]any, []any:
		return true
	}
	return false
}

// looksLikeAPod says why an object is taken for one that makes Pods.
func (i *Item) looksLikeAPod() string {
	return fmt.Sprintf("%s looks like a Pod's, and of kind %s it is not known what Pods come of it; describe the kind in a file for --paths",
		i.unchecked, i.document.Object.GroupKind)
}

func (i *Item) notChecked(path, why string) Result {
	return Unlooked(audit.ObjectOf(&i.document), i.source(), path, why)
}

// Unlooked is the result on an object whose Pods nobody has looked at.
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
