package ui

import "net/http"

// view is a row of the table: which verb is asked for a path, and how its JSON is shown.
type view struct {
	path     string // pattern of http.ServeMux
	posts    bool   // a form may be too long for a URL
	menu     string // name in the menu; empty: it is reached from another view
	title    string
	template string   // in assets; with "-form" after it, what stays while the rest is renewed
	watch    []string // resources that change it; none: it is asked by a form
	// query returns the command to run for an HTTP request.
	query func(r *http.Request) (query, error)
	// fill gives the template its data.
	fill func(l *viewRequest, q query) (any, error)
}

var views []view

func init() { // what fills a view may link to others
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
