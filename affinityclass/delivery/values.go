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

// withValues implements the Values form: it merges the class into the value at each path.
func (r Release) withValues(places map[string]Part, class *affinityclass.Scheduling, written jsontext.Value) (Release, []string) {
	done, values := record{Class: written}, &tree{text: r.Values}
	var notes []string
	length := len(written)
	all := sortedPlacements(places, len(class.NodeAffinity.Preferred) > 0)
	for _, p := range all {
		if p.isRedundant(all, class) {
			continue
		}
		path := joinPath(p.Path)
		changed, err := p.deliver(values, class)
		if length += len(p.Was); length > maxRecordBytes || errors.Is(err, errTooLong) {
			return r, []string{recordTooLongWarning}
		}
		if err != nil {
			notes = append(notes, fmt.Sprintf("spec.values.%s: class not delivered: %v", path, err))
			continue
		}
		if changed {
			done.Places = append(done.Places, p)
		}
		if changed && r.Elsewhere && isNull(p.Was) && p.Part != NodeSelector {
			notes = append(notes, fmt.Sprintf("spec.values.%s: the delivered list replaces any list that spec.valuesFrom sets at this path; copy your entries to spec.values", path))
		}
		if p.Part == NodeSelector {
			for _, conflict := range selectorConflicts(p.Was, class) {
				notes = append(notes, fmt.Sprintf("spec.values.%s: %s", path, conflict))
			}
		}
	}
	kept := string(marshal(done))
	if len(kept) > maxRecordBytes {
		return r, []string{recordTooLongWarning}
	}
	r.Values, r.Record = values.value(), kept
	return r, append(notes, undeliveredWarnings(places, class)...)
}

const recordTooLongWarning = "spec.values: class not delivered: the existing values at the delivery paths are too large to record"

var (
	errParentNotObject = errors.New("a parent value is not an object")
	errTooLong         = errors.New("the value is too large to record")
)

// deliver merges the class into the value at p.Path and saves the original value in p.
func (p *placement) deliver(values *tree, class *affinityclass.Scheduling) (changed bool, err error) {
	m := p.merger()
	steps := slices.Concat(p.Path, m.below)
	was, ok := values.get(steps)
	switch {
	case !ok:
		return false, errParentNotObject
	case len(was) > maxRecordBytes:
		return false, errTooLong
	}
	joined, err := m.merge(was, class)
	if err != nil {
		return false, err
	}
	if len(joined) > maxRecordBytes {
		return false, errTooLong
	}
	p.Was = was
	if equalJSON(joined, was) {
		return false, nil
	}
	p.Made, p.Null = values.set(steps, joined)
	return true, nil
}

// isRedundant reports whether p is a required affinity that a sibling node selector makes
// unnecessary. It is then skipped, because many charts drop their default affinity when given one.
func (p *placement) isRedundant(places []placement, class *affinityclass.Scheduling) bool {
	if !p.Part.isAffinity() || p.Preferred || !isNodeSelectorOnly(class) {
		return false
	}
	return slices.ContainsFunc(places, func(other placement) bool {
		return other.Part == NodeSelector && slices.Equal(other.Path[:len(other.Path)-1], p.Path[:len(p.Path)-1])
	})
}

func (p Part) isAffinity() bool { return p == Affinity || p == NodeAffinity }

// sortedPlacements returns a placement for each path. If the class has preferences, an affinity
// gets a second one for those.
func sortedPlacements(places map[string]Part, preferences bool) []placement {
	all := make([]placement, 0, len(places))
	for _, path := range slices.Sorted(maps.Keys(places)) {
		all = append(all, placement{Path: splitPath(path), Part: places[path]})
		if preferences && places[path].isAffinity() {
			all = append(all, placement{Path: splitPath(path), Part: places[path], Preferred: true})
		}
	}
	return all
}

// undeliveredWarnings describes the parts of the class for which no path is configured.
func undeliveredWarnings(places map[string]Part, class *affinityclass.Scheduling) []string {
	parts := slices.Collect(maps.Values(places))
	affinity := slices.ContainsFunc(parts, Part.isAffinity)
	var notes []string
	if !affinity && !isNodeSelectorOnly(class) {
		notes = append(notes, fmt.Sprintf("no values path receives an affinity, but AffinityClass %q has nodeSelectorTerms: the Pods will violate the class", class.AffinityClass))
	}
	if len(class.Tolerations) > 0 && !slices.Contains(parts, Tolerations) {
		notes = append(notes, fmt.Sprintf("no values path receives tolerations, but AffinityClass %q has some: the Pods may stay Pending", class.AffinityClass))
	}
	if !affinity && len(class.NodeAffinity.Preferred) > 0 {
		notes = append(notes, fmt.Sprintf("no values path receives an affinity, so the preferredNodeSelectorTerms of AffinityClass %q have no effect", class.AffinityClass))
	}
	return append(notes, spreadWarnings(class)...)
}
