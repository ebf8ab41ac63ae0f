package ui

import (
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/status"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/tenants"
)

// This file builds the web UI page that shows the policy of each namespace.

type namespacesView struct {
	pages
	Rows       []namespaceRow
	Others     []string // not governed, and without class settings
	MoreOthers int
	Unread     []status.Finding // why the list is empty or incomplete
}

type namespaceRow struct {
	tenants.Namespace
	Blocked  int
	Findings []status.Finding
}

func fillNamespaces(req *viewRequest, q query) (any, error) {
	report, err := read[status.Report](req, q)
	if err != nil {
		return nil, err
	}
	v, findings, blocked := &namespacesView{}, map[string][]status.Finding{}, map[string]int{}
	for _, c := range report.Checks {
		for _, f := range c.Findings {
			switch {
			case f.Object != nil && f.Object.Kind == state.Namespace.Kind:
				findings[f.Object.Name] = append(findings[f.Object.Name], f)
			case c.Name == "namespaces" && f.Result == status.Unknown, c.Name == "server" && !evaluated(&report):
				f.Message = c.Name + ": " + f.Message
				v.Unread = append(v.Unread, f)
			}
		}
	}
	for i := range report.Blocked {
		blocked[report.Blocked[i].Object.Namespace]++
	}
	listed, matches := map[string]bool{}, req.search()
	for _, n := range report.Namespaces {
		if listed[n.Name] = true; matches(n.Name) {
			v.Rows = append(v.Rows, namespaceRow{n, blocked[n.Name], findings[n.Name]})
		}
	}
	v.Rows, v.pages = paginate(req, v.Rows)
	if report.Namespace == "" && evaluated(&report) && len(v.Unread) == 0 {
		for _, name := range req.access.Namespaces {
			if !listed[name] && matches(name) {
				v.Others = append(v.Others, name)
			}
		}
		v.Others, v.MoreOthers = firstRows(v.Others, pageSize)
	}
	return v, nil
}
