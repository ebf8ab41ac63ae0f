package classes

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text formats the classes as a table.
func (l *Report) Text(width int) string { return l.Listing().Text(width) }

// Listing returns the class as a table with one row.
func (c *Detail) Listing() output.Listing {
	return (&Report{Classes: []Class{c.Class}, Notes: c.Notes, seen: c.seen}).Listing()
}

// Listing returns one row for each class.
func (l *Report) Listing() output.Listing {
	if l.seen.namespace != "" {
		return l.namespaceListing()
	}
	rows := make([]output.Row, 0, len(l.Classes))
	for _, c := range l.Classes {
		rows = append(rows, output.Row{Note: c.Invalid, Names: output.Names(state.AffinityClass.Group, state.AffinityClass.Kind, c.Name), Cells: []string{
			c.Name, cmp.Or(c.selector(), "-"), string(c.Action),
			l.seen.valueOrUnknown(state.Node, strconv.Itoa(len(c.Nodes))), l.seen.valueOrUnknown(state.HelmRelease, strconv.Itoa(len(c.Releases))), l.seen.valueOrUnknown(state.Tenant, strconv.Itoa(len(c.Tenants))), cmp.Or(c.Description, "-")}})
	}
	return output.Listing{Header: []string{"NAME", "SELECTOR", "ACTION", "NODES", "RELEASES", "TENANTS", "DESCRIPTION"}, Wide: 1, Rows: rows, Empty: "No AffinityClasses found.", Notes: l.Notes}
}

// Text formats the class as one field per line.
func (c *Detail) Text(width int) string {
	var b strings.Builder
	for _, line := range [][2]string{
		{"Name", c.Name}, {"Description", c.Description}, {"Selector", c.selector()}, {"Action", string(c.Action)},
		{"Invalid", c.Invalid}, {"Nodes", c.seen.valueOrUnknown(state.Node, countAndList(c.Nodes))},
		{"Releases", c.seen.valueOrUnknown(state.HelmRelease, countAndList(c.Releases))}, {"Tenants", c.seen.valueOrUnknown(state.Tenant, countAndList(c.Tenants))},
	} {
		if line[1] != "" {
			fmt.Fprintf(&b, "%-13s%s\n", line[0]+":", line[1])
		}
	}
	return b.String() + output.Notes(c.Notes, width)
}

// countAndList formats a list as "2 (a, b)".
func countAndList(all []string) string {
	if len(all) == 0 {
		return "0"
	}
	return fmt.Sprintf("%d (%s)", len(all), strings.Join(all, ", "))
}

// namespaceListing lists the classes as one namespace sees them.
func (l *Report) namespaceListing() output.Listing {
	rows := make([]output.Row, 0, len(l.Classes))
	for _, c := range l.Classes {
		allowed, room := c.Here.Allowed, unknown
		if c.Here.Default {
			allowed += ", default"
		}
		if c.Here.Free != nil {
			room = fmt.Sprintf("cpu %s, memory %s", c.Here.Free["cpu"], c.Here.Free["memory"])
		}
		used := cmp.Or(strings.Join(trimNamespace(c.Releases, l.seen.namespace), ","), "-")
		rows = append(rows, output.Row{Note: c.Invalid, Names: output.Names(state.AffinityClass.Group, state.AffinityClass.Kind, c.Name), Cells: []string{
			c.Name, allowed, l.seen.valueOrUnknown(state.HelmRelease, used), room, cmp.Or(c.Description, c.selector(), "-")}})
	}
	return output.Listing{Header: []string{"NAME", "ALLOWED", "USED BY", "FREE", "DESCRIPTION"}, Rows: rows, Empty: "No AffinityClasses found.", Notes: l.Notes}
}

// trimNamespace removes the "namespace/" prefix from each name.
func trimNamespace(names []string, namespace string) []string {
	var all []string
	for _, name := range names {
		all = append(all, strings.TrimPrefix(name, namespace+"/"))
	}
	return all
}
