package denials

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text formats the report as a table.
func (r *Report) Text(width int) string { return r.Listing().Text(width) }

// Listing returns one row for each message, and explains each cause once.
func (r *Report) Listing() output.Listing {
	list := output.Listing{
		Header: []string{"NAMESPACE", "OBJECTS", "STATE", "VERDICT", "REASON", "COUNT", "AGE", "RELEASE", "FIRST SEEN", "LAST SEEN"},
		Wide:   3, // only -o wide shows the last three columns
		Empty:  r.DescribeEmpty(),
		Notes:  r.AllNotes(),
	}

	for _, group := range GroupByCause(r.Denials) {
		rows := output.MapSlice(group, tableRow)
		explained := group.Points().Explain()
		rows[0].Note, rows[0].Fixes, rows[0].Members, rows[0].More = explained.Note, explained.Fixes, explained.Members, explained.More
		list.Rows = append(list.Rows, rows...)
	}
	return list
}

// DescribeEmpty returns what the report says if it lists nothing. That is nothing if Events are missing from the input.
func (r *Report) DescribeEmpty() string {
	if len(r.Notes) > 0 {
		return ""
	}
	return "No recent denials."
}

// AllNotes returns the Notes, and why the states are unknown.
func (r *Report) AllNotes() []string {
	if r.StateError == "" {
		return r.Notes
	}
	return append(slices.Clone(r.Notes), "could not determine which problems are current: "+r.StateError)
}

// Labels returns the reason and the verdict of a denial, and whether it is resolved.
func (d Denial) Labels() []output.Label {
	reason, verdict := output.Label{Severity: output.Harmless, Text: d.Reason}, conclusion.VerdictLabel(d.Verdict)
	if d.State != Resolved {
		return []output.Label{reason, verdict}
	}
	verdict.Severity = output.Harmless
	return []output.Label{reason, verdict, {Severity: output.Safe, Text: string(d.State)}}
}

func tableRow(d Denial) output.Row {
	row := output.Row{Cells: []string{
		d.Namespace, strings.Join(d.objects(), ","), string(d.State), string(d.Verdict), d.Reason, strconv.Itoa(int(d.Count)), output.Age(d.Last),
		cmp.Or(d.Release, "-"), d.First, d.Last}}
	for _, object := range d.objects() {
		kind, name, _ := strings.Cut(object, "/")
		const unknownGroup = "" // Objects has only kind/name
		row.Names = append(row.Names, output.Names(unknownGroup, kind, name)...)
	}
	return row
}
