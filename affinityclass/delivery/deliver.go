package delivery

import (
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass"
)

// This file edits a HelmRelease so that its chart receives an AffinityClass. This edit is called
// delivery, and a Form is one way to do it (form.go).
//
// Deliver first undoes the previous delivery, which the release's record describes (record.go). It then
// applies the current form, and writes a new record if that form needs one.

// SchedulingKey is the key in spec.values under which the Scheduling form stores the class.
const SchedulingKey = "_scheduling"

// Release holds the fields of a HelmRelease that delivery reads and writes.
type Release struct {
	Values        jsontext.Value // spec.values
	PostRenderers jsontext.Value // spec.postRenderers
	Record        string         // the value of RecordAnnotation, or empty
	// Given is the value previously delivered under SchedulingKey. The None and Pod forms remove
	// that key only if it still has this value.
	Given jsontext.Value
	// Elsewhere is true if Helm merges Values over values from spec.valuesFrom, which are not read here.
	Elsewhere bool
	// Chart is the result of Config.MatchedChart. Deliver adds it to the record.
	Chart string
}

// Deliver undoes any previous delivery and returns the release with the class delivered in this
// form. The class is an affinityclass.Scheduling in JSON, or empty for no class. The returned
// warnings describe what could not be delivered and which user values were overridden.
func (d *Delivery) Deliver(r Release, class jsontext.Value) (Release, []string) {
	delivered, warnings := d.apply(r.undo(), class)
	if delivered.Chart == "" {
		return delivered, warnings
	}

	// Add the chart's name only if the record stays within its limit, because a longer one could not be undone.
	maxGrowth := len(`,"chart":""`) + 2*len(delivered.Chart) // escaping can double the name
	if len(delivered.Record)+maxGrowth <= maxRecordBytes {
		withChart := readRecord(delivered.Record)
		withChart.Chart = delivered.Chart
		delivered.Record = string(marshal(withChart))
	}
	return delivered, warnings
}

// apply delivers the class to a release on which undo has been called. SchedulingKey may still be in its values.
func (d *Delivery) apply(r Release, class jsontext.Value) (Release, []string) {
	switch d.Form {
	case Scheduling:
		r.Values = withScheduling(r.Values, class)
		return r, nil
	case None, Pod:
		// These forms put nothing into the values. Remove SchedulingKey only if it still holds what an earlier
		// delivery wrote there (r.Given), and keep any other value.
		values := &tree{text: r.Values}
		current, ok := values.get([]string{SchedulingKey})
		holdsDeliveredClass := ok && !isNull(r.Given) && equalJSON(current, r.Given)
		if holdsDeliveredClass {
			r.Values = withScheduling(r.Values, nil)
		}
		return r, nil
	}

	// The Values and PostRenderer forms deliver the class elsewhere, so they always remove SchedulingKey.
	r.Values = withScheduling(r.Values, nil)
	parsed, ok := parseClass(class)
	switch {
	case !ok:
		return r, nil
	case d.Form == PostRenderer:
		return r.withPostRenderer(parsed, class), postRendererWarnings(parsed)
	default: // the Values form
		return r.withValues(d.Values, parsed, class)
	}
}

// postRendererWarnings lists the limits of a post renderer. Each must fit in one admission warning.
func postRendererWarnings(class *affinityclass.Scheduling) []string {
	notes := []string{
		"the post renderer does not reach Pods of nested HelmReleases, or hooks unless helm-controller post-renders them (1.5.0 to 1.5.3, and 1.6 or later without postRenderStrategy nohooks)",
		"the post renderer does not reach lists or optional sections of an operator's resource, such as spec.pools of a MinIO Tenant; for those, use " + podAdvice,
	}
	hasNodeAffinity := !isNodeSelectorOnly(class) || len(class.NodeAffinity.Preferred) > 0
	if len(class.Tolerations) > 0 || hasNodeAffinity {
		notes = append(notes, "the post renderer replaces the chart's own tolerations, and its required or preferred node affinity, where the class has them")
	}
	return append(notes, spreadWarnings(class)...)
}

// spreadWarnings warns that a class's topologySpread is not delivered. A constraint needs the labels
// of the workload's Pods, which are not known from the release.
func spreadWarnings(class *affinityclass.Scheduling) []string {
	if len(class.TopologySpread) == 0 {
		return nil
	}
	return []string{"this delivery cannot pass the class's topologySpread to the chart; unless injection is on in the namespace, use " + podAdvice}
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
	if !ok {
		return values
	}

	current, present := fields[SchedulingKey]
	if isNull(class) {
		if !present {
			return values
		}
		delete(fields, SchedulingKey)
	} else {
		if present && equalJSON(current, class) {
			return values
		}
		fields[SchedulingKey] = class
	}
	return marshal(fields)
}

// isNodeSelectorOnly reports whether a node selector alone expresses which nodes the class requires.
// The required node affinity repeats each pair of the node selector as one expression. So a single term with
// exactly that many expressions contains nothing else.
func isNodeSelectorOnly(class *affinityclass.Scheduling) bool {
	terms := class.NodeAffinity.Required.NodeSelectorTerms
	return len(class.NodeSelector) > 0 && len(terms) == 1 &&
		len(terms[0].MatchExpressions) == len(class.NodeSelector) && len(terms[0].MatchFields) == 0
}
