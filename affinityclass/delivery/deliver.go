package delivery

import (
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass"
)

// This file edits a HelmRelease so that its chart receives an AffinityClass. This edit is called
// delivery.

// SchedulingKey is the key in spec.values under which the Scheduling form stores the class.
const SchedulingKey = "_scheduling"

// Release holds the fields of a HelmRelease that delivery reads and writes.
type Release struct {
	Values        jsontext.Value // spec.values
	PostRenderers jsontext.Value // spec.postRenderers
	Record        string         // the value of RecordAnnotation, or empty
	// Given is the value previously delivered under SchedulingKey. The None form removes that key
	// only if it still has this value.
	Given jsontext.Value
	// Elsewhere is true if Helm merges Values over values from spec.valuesFrom, which are not read here.
	Elsewhere bool
}

// Deliver undoes any previous delivery and returns the release with the class delivered in this
// form. The class is an affinityclass.Scheduling in JSON, or empty for no class. The returned
// warnings describe what could not be delivered and which user values were overridden.
func (d *Delivery) Deliver(r Release, class jsontext.Value) (Release, []string) {
	r = r.undo()
	switch d.Form {
	case Scheduling:
		r.Values = withScheduling(r.Values, class)
		return r, nil
	case None, Pod:
		if top, ok := (&tree{text: r.Values}).get([]string{SchedulingKey}); ok && !isNull(r.Given) && equalJSON(top, r.Given) {
			r.Values = withScheduling(r.Values, nil)
		}
		return r, nil
	}
	r.Values = withScheduling(r.Values, nil)
	parsed, ok := parseClass(class)
	switch {
	case !ok:
		return r, nil
	case d.Form == PostRenderer:
		return r.withPostRenderer(parsed, class), postRendererWarnings(parsed)
	default:
		return r.withValues(d.Values, parsed, class)
	}
}

// postRendererWarnings lists the limits of a post renderer. Each must fit in one admission warning.
func postRendererWarnings(class *affinityclass.Scheduling) []string {
	notes := []string{
		"the class is set by a post renderer, which does not reach Pods of nested HelmReleases, or hooks with helm-controller before 1.6 or with postRenderStrategy nohooks",
		"the post renderer does not reach Pod templates in lists or optional sections of an operator's resource, such as spec.pools of a MinIO Tenant",
	}
	if len(class.Tolerations) > 0 || !isNodeSelectorOnly(class) {
		notes = append(notes, "the post renderer replaces the chart's own tolerations and required node affinity with those of the class")
	}
	return notes
}

// parseClass decodes a class. It returns false if the class is empty or invalid.
func parseClass(class jsontext.Value) (*affinityclass.Scheduling, bool) {
	var parsed affinityclass.Scheduling
	if isNull(class) || json.Unmarshal(class, &parsed) != nil || parsed.NodeAffinity.Required == nil {
		return nil, false
	}
	return &parsed, true
}

// withScheduling returns the values with SchedulingKey set to class, or removed if class is empty.
func withScheduling(values, class jsontext.Value) jsontext.Value {
	fields, ok := objectFields(values)
	have, there := fields[SchedulingKey]
	switch {
	case !ok || isNull(class) && !there || there && !isNull(class) && equalJSON(have, class):
		return values
	case isNull(class):
		delete(fields, SchedulingKey)
	default:
		fields[SchedulingKey] = class
	}
	return marshal(fields)
}

// isNodeSelectorOnly reports whether a node selector alone expresses the whole class.
func isNodeSelectorOnly(class *affinityclass.Scheduling) bool {
	terms := class.NodeAffinity.Required.NodeSelectorTerms
	return len(class.NodeSelector) > 0 && len(terms) == 1 &&
		len(terms[0].MatchExpressions) == len(class.NodeSelector) && len(terms[0].MatchFields) == 0
}
