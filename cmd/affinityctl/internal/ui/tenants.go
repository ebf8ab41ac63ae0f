package ui

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/tenants"
)

// This file builds the web UI page that shows the tree of Tenants.

type tenantsView struct {
	tenants.Report
	pages
}

func queryTenants(*viewRequest) (query, error) {
	return query{Request: newRequest("tenants", tenants.Run, tenants.Options{})}, nil
}

func fillTenants(req *viewRequest, q query) (any, error) {
	found, err := read[tenants.Report](req, q)
	if err != nil {
		return nil, err
	}

	// Indent each Tenant once for each ancestor that has a row. Parents come first in the report.
	found.Tenants = slices.Clone(found.Tenants) // the cached report keeps its depths
	listed := sets.New[string]()
	for i, t := range found.Tenants {
		ancestors := slices.DeleteFunc(tenantv1.Path(t.Namespace), func(above string) bool { return !listed.Has(above) })
		found.Tenants[i].Depth = min(len(ancestors), maxTenantDepth)
		listed.Insert(t.Namespace)
	}

	v := &tenantsView{Report: found}
	v.Tenants, v.pages = paginate(req, searchRows(req, found.Tenants, func(t *tenants.Tenant) string { return t.Namespace }))
	return v, nil
}

const maxTenantDepth = 6 // the deepest indentation in page.css
