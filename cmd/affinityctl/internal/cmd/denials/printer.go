package denials

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text formats the report as a table.
func (r *Report) Text(width int) string { return r.Listing().Text(width) }

// Listing returns one row for each message.
func (r *Report) Listing() output.Listing {
	list := output.Listing{Header: []string{"NAMESPACE", "RELEASE", "OBJECTS", "REASON", "COUNT", "LAST SEEN", "FIRST", "LAST"}, Wide: 2, Notes: r.Notes}
	if len(r.Notes) == 0 {
		list.Empty = "No recent denials."
	}
	for _, d := range r.Denials {
		row := output.Row{Note: d.Message, Cells: []string{
			d.Namespace, cmp.Or(d.Release, "-"), output.JoinOrDash(d.Objects), d.Reason, strconv.Itoa(int(d.Count)), output.Age(d.Last), d.First, d.Last}}
		for _, object := range d.Objects {
			kind, name, _ := strings.Cut(object, "/")
			row.Names = append(row.Names, output.Names("", kind, name)...)
		}
		list.Rows = append(list.Rows, row)
	}
	return list
}
