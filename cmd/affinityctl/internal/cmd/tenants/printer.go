package tenants

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text formats the Tenants as a table, indented by depth.
func (l *Report) Text(width int) string { return l.Listing().Text(width) }

// Listing returns one row for each Tenant.
func (l *Report) Listing() output.Listing {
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
		rows = append(rows, output.Row{Names: output.Names("", "Namespace", t.Namespace), Cells: []string{strings.Repeat("  ", t.Depth) + t.Namespace, allowed, cmp.Or(strings.Join(t.AllowedFrom, ","), "-"), byDefault, t.Name}})
	}
	return output.Listing{Header: []string{"NAMESPACE", "CLASSES", "DECIDED BY", "DEFAULT", "TENANT"}, Wide: 1, Rows: rows, Empty: "No Tenants found.", Notes: l.Notes}
}
