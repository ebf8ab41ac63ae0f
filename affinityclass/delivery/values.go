package delivery

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass"
)

// This file writes an AffinityClass into configured paths of a chart's own Helm values.
// A valueEdit is one such path with the Part of the class that goes there. It also saves the value that the
// path had before, and is stored in the record so that the delivery can be undone.

// withValues implements the Values form: it merges the class into the value at each path, and returns the release
// and any warnings. places maps each configured path to the Part that goes there. If the original values do not fit
// in the record, withValues changes nothing, because the delivery could not be undone.
func (r Release) withValues(places map[string]Part, class *affinityclass.Scheduling, classJSON jsontext.Value) (Release, []string) {
	values := &tree{text: r.Values}
	delivered := record{Class: classJSON}
	recordBytes := len(classJSON) // a lower bound, to stop early
	var notes []string

	hasPreferences := len(class.NodeAffinity.Preferred) > 0
	all := sortedEdits(places, hasPreferences)
	for _, e := range all {
		if e.isRedundant(all, class) {
			continue
		}

		// deliver edits values, and saves the original value in e.Was. r itself changes only after the loop.
		changed, err := e.deliver(values, class)
		recordBytes += len(e.Was)
		if recordBytes > maxRecordBytes || errors.Is(err, errTooLong) {
			return r, []string{recordTooLongWarning}
		}

		path := joinPath(e.Path)
		if err != nil {
			notes = append(notes, fmt.Sprintf("spec.values.%s: class not delivered: %v", path, err))
			continue
		}
		if changed {
			delivered.Places = append(delivered.Places, e)
		}

		// Helm merges maps, such as a node selector, but replaces lists. So a new list in spec.values hides a list
		// that spec.valuesFrom may set at the same path.
		hasValuesFrom := r.Elsewhere
		mayHideList := changed && hasValuesFrom && isNull(e.Was)
		if e.Part == NodeSelector {
			for _, conflict := range selectorConflicts(e.Was, class) {
				notes = append(notes, fmt.Sprintf("spec.values.%s: %s", path, conflict))
			}
		} else if mayHideList {
			notes = append(notes, fmt.Sprintf("spec.values.%s: the delivered list replaces any list that spec.valuesFrom sets at this path; copy your entries to spec.values", path))
		}
	}

	encoded := string(marshal(delivered))
	if len(encoded) > maxRecordBytes {
		return r, []string{recordTooLongWarning}
	}
	r.Values = values.value()
	r.Record = encoded
	return r, append(notes, undeliveredWarnings(places, class)...)
}

const recordTooLongWarning = "spec.values: class not delivered: the existing values at the delivery paths are too large to record"

var (
	errParentNotObject = errors.New("a parent value is not an object")
	errTooLong         = errors.New("the value is too large to record")
)

// deliver merges the class into the value at e.Path. It saves in e what an undo needs: the original value (Was),
// and which parent objects it had to create (Made and Null).
func (e *valueEdit) deliver(values *tree, class *affinityclass.Scheduling) (changed bool, err error) {
	m := e.merger()
	steps := slices.Concat(e.Path, m.below) // in an affinity, the merged list lies below the configured path
	original, ok := values.get(steps)
	switch {
	case !ok:
		return false, errParentNotObject
	case len(original) > maxRecordBytes:
		return false, errTooLong
	}

	merged, err := m.merge(original, class)
	if err != nil {
		return false, err
	}
	if len(merged) > maxRecordBytes {
		return false, errTooLong
	}

	e.Was = original
	if equalJSON(merged, original) {
		return false, nil
	}
	e.Made, e.Null = values.set(steps, merged)
	return true, nil
}

// isRedundant reports whether e is a required affinity that a sibling node selector makes
// unnecessary. It is then skipped, because many charts drop their default affinity when given one.
func (e *valueEdit) isRedundant(all []valueEdit, class *affinityclass.Scheduling) bool {
	if !e.Part.isAffinity() || e.Preferred || !isNodeSelectorOnly(class) {
		return false
	}
	return slices.ContainsFunc(all, func(other valueEdit) bool {
		return other.Part == NodeSelector && slices.Equal(other.parentPath(), e.parentPath())
	})
}

func (e *valueEdit) parentPath() []string { return e.Path[:len(e.Path)-1] }

func (p Part) isAffinity() bool { return p == Affinity || p == NodeAffinity }

// sortedEdits returns a valueEdit for each path. If the class has preferences, an affinity
// gets a second one for those.
func sortedEdits(places map[string]Part, preferences bool) []valueEdit {
	all := make([]valueEdit, 0, len(places))
	for _, path := range slices.Sorted(maps.Keys(places)) {
		all = append(all, valueEdit{Path: splitPath(path), Part: places[path]})
		if preferences && places[path].isAffinity() {
			all = append(all, valueEdit{Path: splitPath(path), Part: places[path], Preferred: true})
		}
	}
	return all
}

// undeliveredWarnings describes the parts of the class for which no path is configured.
func undeliveredWarnings(places map[string]Part, class *affinityclass.Scheduling) []string {
	parts := slices.Collect(maps.Values(places))
	hasAffinity := slices.ContainsFunc(parts, Part.isAffinity)

	var notes []string
	if !hasAffinity && !isNodeSelectorOnly(class) {
		notes = append(notes, fmt.Sprintf("no values path receives an affinity, but AffinityClass %q has nodeSelectorTerms: the Pods will violate the class", class.AffinityClass))
	}
	if len(class.Tolerations) > 0 && !slices.Contains(parts, Tolerations) {
		notes = append(notes, fmt.Sprintf("no values path receives tolerations, but AffinityClass %q has some: the Pods may stay Pending", class.AffinityClass))
	}
	if !hasAffinity && len(class.NodeAffinity.Preferred) > 0 {
		notes = append(notes, fmt.Sprintf("no values path receives an affinity, so the preferredNodeSelectorTerms of AffinityClass %q have no effect", class.AffinityClass))
	}
	return append(notes, spreadWarnings(class)...)
}
