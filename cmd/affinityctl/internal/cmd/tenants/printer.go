package tenants

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text formats the Tenants as a table, indented by depth.
func (l *Report) Text(width int) string {
	if len(l.Tenants) == 0 {
		return "No Tenants found.\n" + output.Notes(l.Notes, width)
	}
	rows := make([]output.Row, 0, len(l.Tenants))
	for _, t := range l.Tenants {
		allowed := "any"
		if t.Restricted {
			allowed = cmp.Or(strings.Join(t.Allowed, ","), "none")
		}
		byDefault := cmp.Or(t.Default, "-")
		if t.DefaultFrom != "" && t.DefaultFrom != t.Namespace {
			byDefault += fmt.Sprintf(" (from %s)", t.DefaultFrom)
		}
		rows = append(rows, output.Row{Cells: []string{strings.Repeat("  ", t.Depth) + t.Namespace, allowed, cmp.Or(strings.Join(t.AllowedFrom, ","), "-"), byDefault}})
	}
	return output.Table(width, []string{"NAMESPACE", "CLASSES", "DECIDED BY", "DEFAULT"}, rows) + output.Notes(l.Notes, width)
}
