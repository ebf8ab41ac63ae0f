package check

import (
	"fmt"
	"maps"
	"regexp"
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

// podField is a sign that an object creates Pods.
type podField struct {
	path         string // the field, if there is one
	certain      bool   // it is one of the PodFields or the kind creates Pods, not merely typical of a workload
	selectsNodes bool   // the object constrains the nodes of its Pods, which injection cannot override
	why          string // explains a sign that is not a field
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
	names, found := PodFields(), podField{selectsNodes: findField(fields, selectsNodes) != ""}
	found.path = findField(fields, func(name string, value any) bool {
		return slices.Contains(names, name) && isObjectOrList(value) && (name != "nodeSelector" || !isLabelSelector(value))
	})
	if found.certain = found.path != ""; !found.certain {
		found.path = findField(fields, suggestsWorkload)
	}
	return found
}

// isLabelSelector reports whether a value is a label selector. A Pod's nodeSelector is not, so such a
// field usually selects the nodes that a configuration applies to.
func isLabelSelector(value any) bool {
	fields, _ := value.(map[string]any)
	return isObjectOrList(fields["matchLabels"]) || isObjectOrList(fields["matchExpressions"])
}

// embeddedConstraint matches a node constraint in YAML or JSON text, such as a podSpecPatch.
var embeddedConstraint = regexp.MustCompile(`\b(nodeSelector|nodeAffinity|nodeName)"?\s*:`)

// selectsNodes reports whether a field restricts the nodes of a Pod. Preferences do not.
func selectsNodes(name string, value any) bool {
	switch value := value.(type) {
	case string:
		return value != "" && (name == "nodeName" || name == "nodeSelector") || embeddedConstraint.MatchString(value)
	case []any:
		return len(value) > 0 && (name == "nodeSelector" || name == "nodeSelectorTerms")
	case map[string]any:
		onlyPrefers := len(value) == 1 && value["preferredDuringSchedulingIgnoredDuringExecution"] != nil
		return len(value) > 0 && !onlyPrefers && (name == "nodeSelector" || name == "nodeAffinity")
	}
	return false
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
func findField(value any, matches func(name string, value any) bool) string {
	return walkFields(value, "", func(_, name string, value any) bool { return matches(name, value) })
}

// walkFields visits the fields below path in sorted order, and returns the path for which stop is true.
func walkFields(value any, path string, stop func(path, name string, value any) bool) string {
	switch value := value.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			below := strings.TrimPrefix(path+"."+name, ".")
			if stop(below, name, value[name]) {
				return below
			}
			if found := walkFields(value[name], below, stop); found != "" {
				return found
			}
		}
	case []any:
		for i, element := range value {
			if found := walkFields(element, fmt.Sprintf("%s[%d]", path, i), stop); found != "" {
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
	if i.podField.why != "" {
		return i.podField.why
	}
	return fmt.Sprintf("%s looks like a Pod field, but the Pod templates of kind %s are unknown; describe the kind in a --paths file",
		i.podField.path, i.document.Object.GroupKind)
}

func (i *Item) notChecked(path, why string) Result {
	result := Unlooked(audit.ObjectOf(&i.document), i.source(), path, why)
	result.Application = i.application
	return result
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
