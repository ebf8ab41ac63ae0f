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
func (l *Report) Text(width int) string {
	if len(l.Classes) == 0 {
		return "No AffinityClasses found.\n" + output.Notes(l.Notes, width)
	}
	if l.seen.namespace != "" {
		return l.namespaceText(width)
	}
	rows := make([]output.Row, 0, len(l.Classes))
	for _, c := range l.Classes {
		rows = append(rows, output.Row{Note: c.Invalid, Cells: []string{
			c.Name, cmp.Or(c.selector(), "-"), string(c.Action),
			l.seen.valueOrUnknown(state.Node, strconv.Itoa(len(c.Nodes))), l.seen.valueOrUnknown(state.HelmRelease, strconv.Itoa(len(c.Releases))), l.seen.valueOrUnknown(state.Tenant, strconv.Itoa(len(c.Tenants)))}})
	}
	return output.Table(width, []string{"NAME", "SELECTOR", "ACTION", "NODES", "RELEASES", "TENANTS"}, rows) + output.Notes(l.Notes, width)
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

// namespaceText formats the classes as one namespace sees them.
func (l *Report) namespaceText(width int) string {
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
		rows = append(rows, output.Row{Note: c.Invalid, Cells: []string{
			c.Name, allowed, l.seen.valueOrUnknown(state.HelmRelease, used), room, cmp.Or(c.Description, c.selector(), "-")}})
	}
	return output.Table(width, []string{"NAME", "ALLOWED", "USED BY", "FREE", "DESCRIPTION"}, rows) + output.Notes(l.Notes, width)
}

// trimNamespace removes the "namespace/" prefix from each name.
func trimNamespace(names []string, namespace string) []string {
	var all []string
	for _, name := range names {
		all = append(all, strings.TrimPrefix(name, namespace+"/"))
	}
	return all
}
