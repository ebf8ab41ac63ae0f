package ui

import "net/http"

// view describes one page of the UI: its path, the command that it runs and the template that
// renders the report.
type view struct {
	path     string // pattern of http.ServeMux
	posts    bool   // also accept POST, for forms that are too long for a URL
	menu     string // label in the menu; empty if the view is only linked from others
	title    string
	template string   // name of the template; NAME-form is the part that live updates do not replace
	watch    []string // resources whose changes refresh the view
	// query returns the command to run for an HTTP request.
	query func(r *http.Request) (query, error)
	// fill runs the query and returns the data for the template.
	fill func(req *viewRequest, q query) (any, error)
}

var views []view

func init() { // avoids an initialization cycle: the fill functions refer to views
	views = []view{
		{path: "/nodes", menu: "Nodes", title: "Nodes", template: "nodes", watch: []string{"nodes", "pods", "affinityclasses.cozystack.io"},
			query: queryNodes, fill: fillNodes},
		{path: "/nodes/{name}", title: "Node", template: "node", watch: []string{"nodes", "pods"},
			query: queryNode, fill: fillNode},
		{path: "/applications", menu: "Applications", title: "Applications", template: "applications", watch: []string{"helmreleases.helm.toolkit.fluxcd.io", "pods"},
			query: queryApplications, fill: fillApplications},
		{path: "/applications/{namespace}/{name}", title: "Application", template: "application", watch: []string{"helmreleases.helm.toolkit.fluxcd.io", "pods"},
			query: queryApplication, fill: fillApplication},
		{path: "/classes", menu: "Classes", title: "Classes", template: "classes", watch: []string{"affinityclasses.cozystack.io", "nodes", "pods"},
			query: queryClasses, fill: fillClasses},
		{path: "/classes/{name}", title: "Class", template: "class", watch: []string{"affinityclasses.cozystack.io", "nodes", "pods"},
			query: queryClass, fill: fillClass},
		{path: "/tenants", menu: "Tenants", title: "Tenants", template: "tenants", watch: []string{"tenants.apps.cozystack.io", "affinityclasses.cozystack.io"},
			query: queryTenants, fill: fillTenants},
		{path: "/denials", menu: "Denials", title: "Denials", template: "denials", watch: []string{"events"},
			query: queryDenials, fill: fillDenials},
		{path: "/preview", posts: true, menu: "Preview", title: "Preview", template: "preview",
			query: queryPreview, fill: fillPreview},
		{path: "/drain", menu: "Drain", title: "Drain", template: "drain", watch: []string{"nodes", "pods"},
			query: queryDrain, fill: fillDrain},
		{path: "/impact", posts: true, menu: "Impact", title: "Impact", template: "impact",
			query: queryImpact, fill: fillImpact},
	}
}
