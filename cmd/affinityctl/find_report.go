package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// binaryReport lists the values that are written with weights.
type binaryReport struct {
	Results    []weighted    `json:"results"`
	Unreadable []unreadable  `json:"unreadable"`
	Summary    binarySummary `json:"summary"`
	Namespace  string        `json:"namespace,omitempty"` // the one of a cluster that was read; empty for all, and for files
	Unlisted   []string      `json:"unlisted,omitempty"`  // kinds that the user may not list, with the API server's words
}

// weighted is a weighted value and what it becomes.
type weighted struct {
	Object  placement.Ref `json:"object"`
	Path    string        `json:"path"`
	Value   string        `json:"value"`
	Becomes string        `json:"becomes"`

	pod string
}

// unreadable is a value, or an object, that cannot be read. It is passed over.
type unreadable struct {
	Object  placement.Ref `json:"object"`
	Message string        `json:"message"`
}

// binarySummary counts values.
type binarySummary struct {
	Weighted   int `json:"weighted"`
	Binary     int `json:"binary"`
	Unreadable int `json:"unreadable"`
}

// Add looks at one object.
func (r *binaryReport) Add(d *manifest.Document) error {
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

func (r *binaryReport) add(ref placement.Ref, s storedValue, found bool, err error) {
	switch {
	case err != nil:
		r.Unreadable = append(r.Unreadable, unreadable{ref, err.Error()})
		r.Summary.Unreadable++
	case !found:
	case s.Parsed.Weighted:
		r.Results = append(r.Results, weighted{ref, s.Path, s.Value, s.Parsed.Value.String(), s.Pod})
		r.Summary.Weighted++
	default:
		r.Summary.Binary++
	}
}

// Sort orders by namespace, kind and name, for a list out of a cluster.
func (r *binaryReport) Sort() {
	slices.SortStableFunc(r.Results, func(a, b weighted) int { return compareRefs(a.Object, b.Object) })
	slices.SortStableFunc(r.Unreadable, func(a, b unreadable) int { return compareRefs(a.Object, b.Object) })
}

func compareRefs(a, b placement.Ref) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
}

// Text is the report for people.
func (r *binaryReport) Text(width int) string {
	var b strings.Builder
	var rows []output.Row
	for _, found := range r.Results {
		rows = append(rows, output.Row{Cells: []string{
			nameOf(found.Object), cmp.Or(found.pod, "-"), shortValue(found.Value), shortValue(found.Becomes)}})
	}
	if len(rows) > 0 {
		b.WriteString(output.Table(width, []string{"OBJECT", "TEMPLATE", "VALUE", "BECOMES"}, rows))
	}
	for _, failure := range r.Unreadable {
		fmt.Fprintf(&b, "cannot be read: %s: %s\n", nameOf(failure.Object), failure.Message)
	}
	for _, kind := range r.Unlisted {
		b.WriteString(output.Wrap("not looked at: "+kind, width, 2))
	}
	fmt.Fprintf(&b, "%d weighted, %d binary, %d unreadable", r.Summary.Weighted, r.Summary.Binary, r.Summary.Unreadable)
	if r.Namespace != "" {
		fmt.Fprintf(&b, " in namespace %s; -A asks all", r.Namespace)
	}
	return b.String() + "\n"
}

func refOf(d *manifest.Document) placement.Ref {
	return placement.Ref{APIVersion: d.APIVersion, Kind: d.Object.Kind, Namespace: d.Object.Namespace, Name: d.Object.Name}
}

// nameOf is an object's name for people.
func nameOf(ref placement.Ref) string {
	if ref.Namespace == "" {
		return ref.Kind + " " + ref.Name
	}
	return ref.Kind + " " + ref.Namespace + "/" + ref.Name
}

// shortValue cuts a value to what a table can bear; JSON has it whole.
func shortValue(value string) string { return bounded.Shorten(value, 80) }
