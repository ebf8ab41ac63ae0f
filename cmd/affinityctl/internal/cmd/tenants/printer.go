package tenants

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// annotationSource stands for the Namespace's own annotation in the column DECIDED BY.
const annotationSource = "annotation"

// Text formats the Tenants as a table, indented by depth.
func (r *Report) Text(width int) string { return r.Listing().Text(width) }

// Listing returns one row for each Tenant, and for each other namespace that has class settings.
func (r *Report) Listing() output.Listing {
	list := output.Listing{
		Header: []string{"NAMESPACE", "MODE", "CLASSES", "DECIDED BY", "DEFAULT", "INJECT", "TENANT"},
		Wide:   1, // TENANT needs -o wide
		Empty:  "No Tenants found, and no namespace has allowed classes, a default class or injection.",
		Notes:  slices.Concat(r.Warnings, r.Notes),
	}
	if len(r.Notes) > 0 { // something was not read, so make no claim about the namespaces
		list.Empty = "No Tenants found."
	}

	for i := range r.Tenants {
		list.Rows = append(list.Rows, r.Tenants[i].row())
	}
	for i := range r.Namespaces {
		list.Rows = append(list.Rows, r.namespaceRow(&r.Namespaces[i]))
	}
	return list
}

func (t *Tenant) row() output.Row {
	decidedBy := slices.Clone(t.AllowedFrom)
	if t.RestrictedByAnnotation {
		decidedBy = append(decidedBy, annotationSource)
	}

	defaultClass := t.Default
	switch {
	case t.DefaultByAnnotation:
		defaultClass += " (from " + annotationSource + ")"
	case t.DefaultFrom != "" && t.DefaultFrom != t.Namespace:
		defaultClass += " (from " + t.DefaultFrom + ")"
	}

	// Build a Namespace only to reuse its formatting methods.
	n := &Namespace{Mode: t.Mode, Inject: t.Inject, Restricted: t.Restricted, Allowed: t.Allowed}
	indent := strings.Repeat("  ", t.Depth)
	return output.Row{
		Names: output.Names("", "Namespace", t.Namespace),
		Cells: []string{indent + t.Namespace, n.Mode, n.AllowedText(), output.JoinOrDash(decidedBy), cmp.Or(defaultClass, "-"), n.InjectText(), t.Name},
	}
}

// namespaceRow returns the row of a namespace that has no Tenant of its own.
func (r *Report) namespaceRow(n *Namespace) output.Row {
	// n.Tenant means that the namespace should have a Tenant object. If that object is missing, no class is allowed.
	isTenantMissing := n.Tenant && len(n.Allowed) == 0

	var decidedBy string
	switch {
	case !n.Restricted:
		decidedBy = "-"
	case r.onlyOwn: // the user may not list Tenants
		decidedBy = "unknown"
	case isTenantMissing:
		decidedBy = "missing Tenant"
	default:
		decidedBy = annotationSource
	}

	return output.Row{
		Names: output.Names("", "Namespace", n.Name),
		Cells: []string{n.Name, n.Mode, n.AllowedText(), decidedBy, cmp.Or(n.Default, "-"), n.InjectText(), "-"},
	}
}
