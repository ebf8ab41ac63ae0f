package denials

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text formats the report as a table.
func (r *Report) Text(width int) string { return r.Listing().Text(width) }

// Listing returns one row for each message. Current problems come first, and denials before warnings.
func (r *Report) Listing() output.Listing {
	list := output.Listing{
		Header: []string{"NAMESPACE", "OBJECTS", "STATE", "VERDICT", "REASON", "COUNT", "AGE", "RELEASE", "FIRST SEEN", "LAST SEEN"},
		Wide:   3, // only -o wide shows the last three columns
		Notes:  slices.Clone(r.Notes),
	}
	if len(r.Notes) == 0 {
		list.Empty = "No recent denials."
	}
	if r.StateError != "" {
		list.Notes = append(list.Notes, "could not determine which problems are current: "+r.StateError)
	}

	// The verdicts are compared as strings, which puts Denied before Warned.
	order := []State{Current, StateUnknown, Resolved}
	sorted := slices.Clone(r.Denials)
	slices.SortStableFunc(sorted, func(a, b Denial) int {
		return cmp.Or(slices.Index(order, a.State)-slices.Index(order, b.State), cmp.Compare(a.Verdict, b.Verdict))
	})

	for _, d := range sorted {
		if len(d.Objects) == 0 { // only the release has the Event
			d.Objects = []string{"HelmRelease/" + d.Release}
		}
		row := output.Row{Note: cmp.Or(d.Problem, d.Message), Fixes: d.Fixes, Cells: []string{
			d.Namespace, strings.Join(d.Objects, ","), string(d.State), string(d.Verdict), d.Reason, strconv.Itoa(int(d.Count)), output.Age(d.Last),
			cmp.Or(d.Release, "-"), d.First, d.Last}}
		for _, object := range d.Objects {
			kind, name, _ := strings.Cut(object, "/")
			const unknownGroup = "" // Objects has only kind/name
			row.Names = append(row.Names, output.Names(unknownGroup, kind, name)...)
		}
		list.Rows = append(list.Rows, row)
	}
	return list
}
