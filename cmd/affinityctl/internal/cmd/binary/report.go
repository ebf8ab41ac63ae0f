package binary

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
)

// ConvertReport is the result of a conversion: either one value or all objects of the manifests.
type ConvertReport struct {
	Value   *Conversion
	Objects []json.RawMessage
}

// Conversion is the result of converting one value.
type Conversion struct {
	Weighted bool   `json:"weighted"`
	Value    string `json:"value"`
}

// FindReport lists the values that use weights.
type FindReport struct {
	Results    []WeightedValue   `json:"results"`
	Unreadable []UnreadableValue `json:"unreadable"`
	Summary    Summary           `json:"summary"`
	Namespace  string            `json:"namespace,omitempty"` // namespace searched; empty for all namespaces and for files
	Unlisted   []string          `json:"unlisted,omitempty"`  // the API server's error for each kind that the user may not list
}

// WeightedValue is a value that uses weights, with its converted form.
type WeightedValue struct {
	Object  placement.Ref `json:"object"`
	Path    string        `json:"path"`
	Value   string        `json:"value"`
	Becomes string        `json:"becomes"`

	pod string // which Pod template has the value, for the table
}

// UnreadableValue is a malformed value or object that was skipped.
type UnreadableValue struct {
	Object  placement.Ref `json:"object"`
	Message string        `json:"message"`
}

// Summary counts the values found, by form.
type Summary struct {
	Weighted   int `json:"weighted"`
	Binary     int `json:"binary"`
	Unreadable int `json:"unreadable"`
}

// Add searches one object for values and records them.
func (r *FindReport) Add(d *manifest.Document) error {
	ref := refOf(d)
	kind := d.Object.GroupKind
	if kind == state.HelmRelease || workload.Operators().Has(kind) {
		for _, each := range findInherited(d.JSON) {
			r.add(ref, each.storedValue, each.err)
		}
		return nil
	}

	s, found, err := findStored(kind, d.JSON)
	if found || err != nil {
		r.add(ref, s, err)
	}
	return nil
}

// add records a value, or the error that occurred while it was read.
func (r *FindReport) add(ref placement.Ref, s storedValue, err error) {
	switch {
	case err != nil:
		r.Unreadable = append(r.Unreadable, UnreadableValue{ref, err.Error()})
		r.Summary.Unreadable++
	case s.Parsed.Weighted:
		r.Results = append(r.Results, WeightedValue{ref, s.Path, s.Value, s.Parsed.Value.String(), s.Pod})
		r.Summary.Weighted++
	default:
		r.Summary.Binary++
	}
}

// Sort orders the results by namespace, kind and name.
func (r *FindReport) Sort() {
	slices.SortStableFunc(r.Results, func(a, b WeightedValue) int { return compareRefs(a.Object, b.Object) })
	slices.SortStableFunc(r.Unreadable, func(a, b UnreadableValue) int { return compareRefs(a.Object, b.Object) })
}

func compareRefs(a, b placement.Ref) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
}

func refOf(d *manifest.Document) placement.Ref {
	return placement.Ref{APIVersion: d.APIVersion, Kind: d.Object.Kind, Namespace: d.Object.Namespace, Name: d.Object.Name}
}
