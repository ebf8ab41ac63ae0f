package ui

import (
	"net/http"
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/tenants"
)

// This file builds the web UI page that shows the tree of Tenants.

type tenantsView struct {
	tenants.Report
	pages
}

func queryTenants(*http.Request) (query, error) {
	return query{Request: newRequest("tenants", tenants.Run, tenants.Options{})}, nil
}

func fillTenants(req *viewRequest, q query) (any, error) {
	found, err := read[tenants.Report](req, q)
	if err != nil {
		return nil, err
	}

	// Indent the Tenants relative to the highest one.
	top := maxTenantDepth
	for _, t := range found.Tenants {
		top = min(top, t.Depth)
	}
	found.Tenants = slices.Clone(found.Tenants) // the cached report keeps its depths
	for i := range found.Tenants {
		found.Tenants[i].Depth = min(found.Tenants[i].Depth-top, maxTenantDepth)
	}

	v := &tenantsView{Report: found}
	v.Tenants, v.pages = paginate(req, searchRows(req, found.Tenants, func(t *tenants.Tenant) string { return t.Namespace }))
	return v, nil
}

const maxTenantDepth = 6 // the deepest indentation in page.css
