package delivery

import (
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
)

// This file records, in an annotation, how a HelmRelease was edited to pass an AffinityClass to its
// chart, so that the edit can be undone.

// record is the content of RecordAnnotation: the delivered class and the paths that it changed. It
// is untrusted, but forging it only changes values that the user could edit directly.
type record struct {
	Class  jsontext.Value `json:"class,omitzero"` // an affinityclass.Scheduling
	Chart  string         `json:"chart,omitzero"` // see Release.Chart
	Places []valueEdit    `json:"places,omitempty"`
}

// valueEdit records one value into which the class was merged.
type valueEdit struct {
	Path []string `json:"path"`
	Part Part     `json:"part"`
	// Preferred is true for the preferred terms of an affinity, and false for its required terms.
	Preferred bool           `json:"preferred,omitzero"`
	Was       jsontext.Value `json:"was,omitzero"`  // the user's original value, if there was one
	Made      int            `json:"made,omitzero"` // how many parent objects were created
	Null      bool           `json:"null,omitzero"` // the outermost created object replaced a null
}

// maxRecordBytes limits the annotation. Kubernetes allows 256 KiB for all annotations of an object.
const maxRecordBytes = 64 << 10

// Delivered returns the class stored in a RecordAnnotation value, or nil if there is none.
func Delivered(annotation string) jsontext.Value { return readRecord(annotation).Class }

// readRecord parses a RecordAnnotation value. It returns the empty record if the value is invalid.
func readRecord(annotation string) record {
	var r record
	if len(annotation) > maxRecordBytes || json.Unmarshal([]byte(annotation), &r) != nil || !r.isValid() {
		return record{}
	}
	return r
}

// isValid reports whether the recorded paths are distinct and would pass validation.
func (r *record) isValid() bool {
	// An affinity can have two entries with one path, so required and preferred ones are checked separately.
	required := map[string]Part{} // also holds the node selectors and tolerations
	preferred := map[string]Part{}
	for _, e := range r.Places {
		path := joinPath(e.Path)
		if !slices.Equal(splitPath(path), e.Path) {
			return false // the path does not round-trip, so validation would check a different one
		}
		if e.Preferred {
			preferred[path] = e.Part
		} else {
			required[path] = e.Part
		}
	}

	distinct := len(required)+len(preferred) == len(r.Places) // a repeated path has overwritten its map entry
	valid := func(paths map[string]Part) bool { return len(paths) == 0 || validatePaths(paths) == nil }
	return distinct && valid(required) && valid(preferred)
}

// undo returns the release as the user wrote it, without any delivered class.
func (r Release) undo() Release {
	recorded := readRecord(r.Record)
	r.Record = ""
	r.PostRenderers = removeGeneratedRenderer(r.PostRenderers)

	// The record is untrusted. No real class exceeds the limits, and undoing a larger one could be expensive.
	class, ok := parseClass(recorded.Class)
	if !ok || exceedsClassLimits(class) {
		return r
	}

	values := &tree{text: r.Values}
	// Undo in reverse order. The valueEdit that created a shared parent object then comes last, and finds it
	// empty, so it can remove it.
	for _, e := range slices.Backward(recorded.Places) {
		e.undo(values, class)
	}
	r.Values = values.value()
	return r
}

// exceedsClassLimits reports whether a recorded class is larger than the CRD allows. The CRD allows at most
// 16 elements in each list or map.
func exceedsClassLimits(class *affinityclass.Scheduling) bool {
	const maxItems = 16
	const maxTolerations = maxItems + 8 // with those of the reserved taints
	terms := class.NodeAffinity.Required.NodeSelectorTerms
	if max(len(class.NodeSelector), len(terms), len(class.NodeAffinity.Preferred)) > maxItems || len(class.Tolerations) > maxTolerations {
		return true
	}
	return slices.ContainsFunc(terms, func(term corev1.NodeSelectorTerm) bool {
		// A delivered term combines three lists: its own expressions, its own fields and the node selector's labels.
		return len(term.MatchExpressions)+len(term.MatchFields) > 3*maxItems
	})
}

// undo restores the user's value at e.Path. It does nothing if the value no longer exists, or is too
// large to have been delivered.
func (e *valueEdit) undo(values *tree, class *affinityclass.Scheduling) {
	m := e.merger()
	steps := slices.Concat(e.Path, m.below) // in an affinity, the merged list of terms lies below e.Path
	current, ok := values.get(steps)
	if !ok || current == nil || len(current) > maxRecordBytes {
		return
	}

	// If the value is still what was delivered, restore the original. Otherwise keep the user's later edits.
	restored := e.Was
	delivered, err := m.merge(e.Was, class)
	if err != nil || !equalJSON(current, delivered) {
		restored = m.unmerge(current, e.Was, class)
	}

	wasAbsent := len(restored) == 0 // the user had no value here, and has added nothing since
	if wasAbsent {
		values.remove(steps, e.Made, e.Null)
		return
	}
	values.set(steps, restored)
}
