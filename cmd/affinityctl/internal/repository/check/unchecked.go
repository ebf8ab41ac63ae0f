package check

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file reports objects that may create Pods but have no Pod template that can be evaluated.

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
	certain      bool   // the sign proves that the object creates Pods, which a field such as image does not
	selectsNodes bool   // the object constrains the nodes of its Pods, which injection cannot override
	why          string // explains a sign that is not a field
}

// findPodField searches an object for a sign that it creates Pods. It ignores metadata and status. It returns the
// strongest sign that it finds:
//   - one of the PodFields, such as containers, which is certain;
//   - a node constraint in another spelling, such as the argument --node-selector, which is also certain;
//   - a field that is typical of a workload, such as image, which is not certain.
func findPodField(object []byte) podField {
	var fields map[string]any
	if json.Unmarshal(object, &fields) != nil {
		return podField{}
	}
	delete(fields, "metadata")
	delete(fields, "status")

	// Any node constraint counts here, even one that does not prove that the object creates Pods.
	selectsNodes := findField(fields, isNodeConstraint) != ""

	podFields := PodFields()
	isPodField := func(name string, value any) bool {
		if name == "nodeSelector" && isLabelSelector(value) {
			return false
		}
		return slices.Contains(podFields, name) && isObjectOrList(value)
	}
	if path := findField(fields, isPodField); path != "" {
		return podField{path: path, certain: true, selectsNodes: selectsNodes}
	}
	if path := findField(fields, isPodOnlyConstraint); path != "" {
		return podField{path: path, certain: true, selectsNodes: selectsNodes}
	}
	return podField{path: findField(fields, suggestsWorkload), selectsNodes: selectsNodes}
}

// isLabelSelector reports whether a value is a label selector. A Pod's nodeSelector is not, so such a
// field usually selects the nodes that a configuration applies to.
func isLabelSelector(value any) bool {
	if list, ok := value.([]any); ok && len(list) > 0 {
		value = list[0]
	}
	fields, _ := value.(map[string]any)
	return isObjectOrList(fields["matchLabels"]) || isObjectOrList(fields["matchExpressions"])
}

// constraintWords matches nodeSelector and nodeAffinity in any spelling, such as node_selector,
// --node-selector, or Spark's spark.kubernetes.node.selector.KEY.
const constraintWords = `(?i:node[-_.]?(?:selector|affinity))`

var (
	constraintName = regexp.MustCompile(constraintWords)
	nodeNameField  = regexp.MustCompile(`(?i)^node[-_]?name$`)
	// The next two match in YAML, JSON, TOML or arguments within a string, such as a podSpecPatch.
	embeddedConstraint = regexp.MustCompile(constraintWords + `[\w./-]*["']?\s*[:=]`)
	embeddedNodeName   = regexp.MustCompile(`\bnodeName"?\s*:`)
)

// isNodeConstraint reports whether a field restricts the nodes of a Pod. Preferences do not.
func isNodeConstraint(name string, value any) bool {
	switch value := value.(type) {
	case string:
		if value != "" && (nodeNameField.MatchString(name) || constraintName.MatchString(name)) {
			return true
		}
		return embeddedConstraint.MatchString(value) || embeddedNodeName.MatchString(value)
	case []any:
		if len(value) > 0 && constraintName.MatchString(name) {
			return true
		}
		return slices.ContainsFunc(value, func(element any) bool {
			text, _ := element.(string)
			return isConstraintText(text)
		})
	case map[string]any:
		onlyPrefers := len(value) == 1 && value["preferredDuringSchedulingIgnoredDuringExecution"] != nil
		return len(value) > 0 && !onlyPrefers && constraintName.MatchString(name)
	}
	return false
}

// isConstraintText reports whether an element of a list, such as an argument, sets a node constraint.
func isConstraintText(text string) bool {
	isFlag := strings.HasPrefix(text, "-") && constraintName.MatchString(text)
	return isFlag || embeddedConstraint.MatchString(text)
}

// isPodOnlyConstraint reports whether a field is a node constraint that proves that its object creates Pods. Node
// names and label selectors prove nothing, because objects that create no Pods have them too.
func isPodOnlyConstraint(name string, value any) bool {
	// This is the string case of isNodeConstraint without nodeNameField and embeddedNodeName.
	if text, ok := value.(string); ok {
		isConstraintField := text != "" && constraintName.MatchString(name)
		return isConstraintField || embeddedConstraint.MatchString(text)
	}
	return isNodeConstraint(name, value) && !isLabelSelector(value)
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

// unknownWorkload explains why an object of an unknown kind is assumed to create Pods.
func (i *Item) unknownWorkload() *Omission {
	detail := fmt.Sprintf("%s looks like a Pod field, but the Pod templates of kind %s are unknown", i.podField.path, i.document.Object.GroupKind)
	return &Omission{Cause: UnknownKind, Detail: cmp.Or(i.podField.why, detail), Fix: "describe the kind in a --paths file, or pass its CRD with --crds"}
}

// notChecked returns the Unknown result for the item, or for its field at path.
func (i *Item) notChecked(path string, omission *Omission) Result {
	result := omission.Result(inventory.ObjectOf(&i.document), SourceOf(&i.document))
	result.deployers = i.Deployers
	result.Path = path
	result.Application = i.Application
	result.Kustomization = i.Kustomization
	return result
}
