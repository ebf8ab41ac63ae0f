package tenants

import (
	"cmp"
	"slices"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// annotationSource stands for the Namespace's own annotation in the column DECIDED BY.
const annotationSource = "annotation"

// Text formats the report as a table.
func (r *Report) Text(width int) string { return r.Listing().Text(width) }

// Listing returns the tree of tenant namespaces, followed by the other namespaces that have class settings.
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

	// A namespace without a Tenant object can be a parent too, as tenant-root usually is.
	var rows []output.Row
	isTenant := map[string]bool{}
	for i := range r.Tenants {
		rows = append(rows, r.Tenants[i].row())
		isTenant[r.Tenants[i].Namespace] = true
	}
	for i, n := range r.Namespaces {
		rows = append(rows, r.namespaceRow(&r.Namespaces[i]))
		isTenant[n.Name] = n.Tenant || n.Name == tenantv1.Root
	}
	list.Rows = asTree(rows, isTenant)
	return list
}

// asTree sorts rows whose first cell is a namespace. Each tenant follows its parent, and is indented once for each
// ancestor that has a row. The namespaces that no tenant can have come last.
func asTree(rows []output.Row, isTenant map[string]bool) []output.Row {
	slices.SortStableFunc(rows, func(a, b output.Row) int {
		first, second := tenantv1.Path(a.Cells[0]), tenantv1.Path(b.Cells[0])
		if first == nil || second == nil {
			return len(second) - len(first)
		}
		return slices.Compare(first, second)
	})

	for _, row := range rows {
		name := row.Cells[0]
		for _, above := range tenantv1.Path(name) {
			if above != name && isTenant[above] && isTenant[name] {
				row.Cells[0] = "  " + row.Cells[0]
			}
		}
	}
	return rows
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
	n := &describe.Namespace{Mode: t.Mode, Inject: t.Inject, Restricted: t.Restricted, Allowed: t.Allowed}
	return output.Row{
		Names: output.Names("", "Namespace", t.Namespace),
		Cells: []string{t.Namespace, n.Mode, n.AllowedText(), output.JoinOrDash(decidedBy), cmp.Or(defaultClass, "-"), n.InjectText(), t.Name},
	}
}

// namespaceRow returns the row of a namespace that has no Tenant of its own.
func (r *Report) namespaceRow(n *describe.Namespace) output.Row {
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
