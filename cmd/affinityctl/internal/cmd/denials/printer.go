package denials

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text formats the report as a table.
func (r *Report) Text(width int) string {
	if len(r.Denials) == 0 {
		return cmp.Or(output.Notes(r.Notes, width), "No recent denials.\n")
	}
	rows := make([]output.Row, 0, len(r.Denials))
	for _, d := range r.Denials {
		rows = append(rows, output.Row{Note: d.Message, Cells: []string{
			d.Last, d.Namespace, cmp.Or(d.Release, "-"), cmp.Or(strings.Join(d.Objects, ","), "-"), d.Reason, strconv.Itoa(int(d.Count))}})
	}
	return output.Table(width, []string{"LAST", "NAMESPACE", "RELEASE", "OBJECTS", "REASON", "COUNT"}, rows)
}
