package check

import (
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

// podField is a field which suggests that an object creates Pods.
type podField struct {
	path         string // empty if there is none
	certain      bool   // it is one of the PodFields, not merely typical of a workload
	selectsNodes bool   // the object has a node selector or node affinity, which injection cannot override
}

// findPodField searches an object for the PodFields, and then for other signs of a workload. It ignores
// metadata and status.
func findPodField(object []byte) podField {
	var fields map[string]any
	if json.Unmarshal(object, &fields) != nil {
		return podField{}
	}
	delete(fields, "metadata")
	delete(fields, "status")
	names := PodFields()
	if path := findField(fields, "", func(name string, value any) bool { return slices.Contains(names, name) && isObjectOrList(value) }); path != "" {
		return podField{path: path, certain: true, selectsNodes: findField(fields, "", selectsNodes) != ""}
	}
	return podField{path: findField(fields, "", suggestsWorkload)}
}

func selectsNodes(name string, value any) bool {
	settings, _ := value.(map[string]any)
	return (name == "nodeSelector" || name == "nodeAffinity") && len(settings) > 0
}

// suggestsWorkload reports whether a field is an image, a number of replicas, or compute resources.
func suggestsWorkload(name string, value any) bool {
	switch name {
	case "image", "imageName":
		return value != nil
	case "replicas", "instances":
		_, isNumber := value.(float64)
		return isNumber
	case "requests", "limits":
		amounts, _ := value.(map[string]any)
		return amounts["cpu"] != nil || amounts["memory"] != nil
	}
	return false
}

// findField returns the first path, in sorted order, of a field that matches.
func findField(value any, path string, matches func(name string, value any) bool) string {
	switch value := value.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			below := strings.TrimPrefix(path+"."+name, ".")
			if matches(name, value[name]) {
				return below
			}
			if found := findField(value[name], below, matches); found != "" {
				return found
			}
		}
	case []any:
		for i, element := range value {
			if found := findField(element, fmt.Sprintf("%s[%d]", path, i), matches); found != "" {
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
		i.podField.path, i.document.Object.GroupKind)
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
		Violations: []affinityclass.Violation{}, Message: title + ": not checked: " + why, Problem: "not checked: " + why,
	}
}
