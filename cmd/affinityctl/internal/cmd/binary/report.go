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

// Conversion is what a value became, for programs.
type Conversion struct {
	Weighted bool   `json:"weighted"`
	Value    string `json:"value"`
}

// FindReport lists the values that are written with weights.
type FindReport struct {
	Results    []WeightedValue   `json:"results"`
	Unreadable []UnreadableValue `json:"unreadable"`
	Summary    Summary           `json:"summary"`
	Namespace  string            `json:"namespace,omitempty"` // the one of a cluster that was read; empty for all, and for files
	Unlisted   []string          `json:"unlisted,omitempty"`  // kinds that the user may not list, with the API server's words
}

// WeightedValue is a weighted value and what it becomes.
type WeightedValue struct {
	Object  placement.Ref `json:"object"`
	Path    string        `json:"path"`
	Value   string        `json:"value"`
	Becomes string        `json:"becomes"`

	pod string
}

// UnreadableValue is a value, or an object, that cannot be read. It is passed over.
type UnreadableValue struct {
	Object  placement.Ref `json:"object"`
	Message string        `json:"message"`
}

// Summary counts values.
type Summary struct {
	Weighted   int `json:"weighted"`
	Binary     int `json:"binary"`
	Unreadable int `json:"unreadable"`
}

// Add looks at one object.
func (r *FindReport) Add(d *manifest.Document) error {
	ref, kind := refOf(d), d.Object.GroupKind
	if kind == state.HelmRelease || workload.Operators().Has(kind) {
		for _, each := range findInherited(d.JSON) {
			r.add(ref, each.storedValue, true, each.err)
		}
		return nil
	}
	s, found, err := findStored(kind, d.JSON)
	r.add(ref, s, found, err)
	return nil
}

func (r *FindReport) add(ref placement.Ref, s storedValue, found bool, err error) {
	switch {
	case err != nil:
		r.Unreadable = append(r.Unreadable, UnreadableValue{ref, err.Error()})
		r.Summary.Unreadable++
	case !found:
	case s.Parsed.Weighted:
		r.Results = append(r.Results, WeightedValue{ref, s.Path, s.Value, s.Parsed.Value.String(), s.Pod})
		r.Summary.Weighted++
	default:
		r.Summary.Binary++
	}
}

// Sort orders by namespace, kind and name, for a list out of a cluster.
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
