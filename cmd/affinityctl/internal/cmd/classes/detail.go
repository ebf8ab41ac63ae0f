package classes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
)

// This file words the details of one class, for a terminal and for the web UI.

const (
	maxNamed = 3  // the objects that one field of a class names; -o wide lists all
	column   = 13 // where the values of the fields start: after the longest name, "Description: "
)

// asReport returns a list that has only this class.
func (c *Detail) asReport() *Report {
	return &Report{Classes: []describe.Class{c.Class}, Namespace: c.namespace, Notes: c.Notes, seen: c.seen}
}

// Listing returns the class as a table with one row, and below it the whole of each list that Text shortens.
func (c *Detail) Listing() output.Listing {
	list := c.asReport().Listing()
	row := &list.Rows[0]
	add := func(label string, names []string) {
		if len(names) > 0 {
			row.More = append(row.More, output.Row{Note: label + ": " + strings.Join(names, ", ")})
		}
	}
	add("usable by", c.UsableBy)
	add("nodes", c.Nodes)
	if c.Usage != nil {
		add("workloads", namesOf(c.Usage.Workloads))
		add("preferring", namesOf(c.Usage.Preferring))
	}
	add("by hand", output.MapSlice(c.ByHand, func(h advise.ByHand) string { return conclusion.Name(h.Object) }))
	add("delivered", c.DeliveredReleases)
	if c.namespace == nil { // the row for a namespace has its releases already
		add("releases", c.Releases)
		add("tenants", c.Tenants)
		add("namespaces", c.Namespaces)
	}
	return list
}

func namesOf(users []scan.ClassUser) []string {
	return output.MapSlice(users, func(u scan.ClassUser) string { return conclusion.Name(u.Object) })
}

// Fields returns the properties of the class.
func (c *Detail) Fields() []Field {
	list := func(name string, names []string, isUnknown bool) Field {
		if isUnknown {
			return Field{Name: name, Text: unknown}
		}
		f := Field{Name: name, Text: countAndList(names)}
		if whole := fmt.Sprintf("%d (%s)", len(names), strings.Join(names, ", ")); len(names) > 0 && f.Text != whole {
			f.All = names
		}
		return f
	}

	fields := []Field{{Name: "Name", Text: c.Name}}
	if c.Default {
		fields = append(fields, Field{Name: "Default", Text: "yes, of the cluster"})
	}
	fields = append(fields,
		Field{Name: "Description", Text: c.Description},
		Field{Name: "Selector", Text: selectorText(&c.Class)},
		Field{Name: "Tolerations", Text: strings.Join(output.MapSlice(c.Tolerations, tolerationText), ", ")},
		Field{Name: "Action", Text: string(c.Action) + ", if a Pod violates the class"})
	fields = append(fields, optionalFields(&c.Class)...)
	if c.UsableBy != nil {
		fields = append(fields, list("Usable by", c.UsableBy, false))
	}

	nodes := list("Nodes", c.Nodes, false)
	if c.seen.unread[state.Node] {
		nodes.Text = nodeCount(&c.Class)
	}
	fields = append(fields, nodes)
	if others := c.ReservedByOthers; others != nil && !others.All {
		fields = append(fields, Field{Name: "Overlap", Text: output.Plural(others.Nodes, "node") + " reserved by " + nameClasses(others.Classes)})
	}

	usage := cmp.Or(c.Usage, &describe.Usage{})
	_, pods := usageCounts(&c.Class)
	fields = append(fields, list("Workloads", namesOf(usage.Workloads), c.Usage == nil), Field{Name: "Pods", Text: pods})
	if len(usage.Preferring) > 0 {
		fields = append(fields, list("Preferring", namesOf(usage.Preferring), false))
	}
	fields = append(fields, Field{Name: "By hand", Text: c.byHandCount()})

	showsReleases := c.asReport().showsReleases()
	if showsReleases {
		fields = append(fields, list("Releases", c.Releases, c.seen.unread[state.HelmRelease]))
	}
	if len(c.DeliveredReleases) > 0 {
		fields = append(fields,
			list("Delivered", c.DeliveredReleases, false),
			Field{Name: "Locked", Text: "the selector cannot change while a release holds a delivered copy"})
	}

	if c.Here != nil {
		return withoutEmpty(append(fields, Field{Name: "Allowed", Text: allowedText(c.Here)}))
	}
	if showsReleases {
		fields = append(fields, list("Tenants", c.Tenants, c.seen.unread[state.Tenant]))
	}
	return withoutEmpty(append(fields, list("Namespaces", c.Namespaces, c.seen.unread[state.Namespace])))
}

// Sections returns the tables that follow the Fields.
func (c *Detail) Sections() (sections []output.Entry) {
	if len(c.ByHand) > 0 {
		sections = append(sections, c.describeByHand())
	}
	if c.Here == nil || c.Occupancy != nil { // the users of one namespace are not expected to read all Pods
		sections = append(sections, c.Occupancy.describe())
	}
	return sections
}

// Text formats the class as one field per line, and then its sections.
func (c *Detail) Text(width int) string {
	var b strings.Builder
	fields := c.Fields()
	for _, f := range fields {
		b.WriteString(output.Wrap(fmt.Sprintf("%-*s%s", column, f.Name+":", f.Text), width, column))
	}
	if slices.ContainsFunc(fields, func(f Field) bool { return f.All != nil }) {
		b.WriteString("-o wide lists all names.\n")
	}

	// The details have the same summary and notes as the table.
	b.WriteString(output.Listing{Summary: c.Listing().Summary, Notes: c.Notes}.Text(width))

	for i, section := range c.Sections() {
		table := output.Listing{Header: section.Header, Rows: section.Rows}
		if i == 0 && len(c.ByHand) > 0 { // the web UI has links instead
			table.Summary = "For the edit that makes one follow the class, run affinityctl why KIND/NAME -n NAMESPACE."
		}
		b.WriteString("\n" + output.Wrap(section.Heading, width, 0) + table.Text(width))
	}
	return b.String()
}

// tolerationText formats a toleration as the taints that it matches, such as "dedicated=web:NoSchedule" or "gpu=*".
func tolerationText(t v1alpha1.Toleration) string {
	text := t.Key
	switch {
	case t.Key == "":
		text = "*"
	case t.Operator == corev1.TolerationOpExists:
		text += "=*"
	case t.Value != "":
		text += "=" + string(t.Value)
	}
	if t.Effect != "" {
		text += ":" + string(t.Effect)
	}
	if t.TolerationSeconds != nil {
		text += fmt.Sprintf(" for %ds", *t.TolerationSeconds)
	}
	return text
}

// countAndList formats a list as "2 (a, b)" or "5 (a, b, c and 2 more)".
func countAndList(all []string) string {
	if len(all) == 0 {
		return "0"
	}
	start := fmt.Sprintf("%*s%d (", column, "", len(all)) // the field's name takes its share of the line
	return strings.TrimSpace(output.ListLine(start, all, maxNamed)) + ")"
}
