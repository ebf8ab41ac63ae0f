package ui

// view describes one page of the UI: its path, the command that it runs and the template that
// renders the report.
type view struct {
	path     string // pattern of http.ServeMux
	posts    bool   // also accept POST, for a form with a manifest
	menu     string // label in the menu; empty if the view is only linked from others
	title    string
	template string // name of the template; NAME-form is the part that live updates do not replace
	// namespaced is set if the view can show a single namespace, selected by its path or by the
	// namespace parameter.
	namespaced bool
	// query returns the command to run for an HTTP request.
	query func(req *viewRequest) (query, error)
	// fill runs the query and returns the data for the template.
	fill func(req *viewRequest, q query) (any, error)
}

var views []view

func init() { // avoids an initialization cycle: the fill functions refer to views
	views = []view{
		{path: "/{$}", menu: "Overview", title: "Overview", template: "overview", namespaced: true, query: queryStatus, fill: fillOverview},
		{path: "/applications", menu: "Workloads", title: "Workloads", template: "applications", namespaced: true, query: queryApplications, fill: fillApplications},
		{path: "/applications/{namespace}/{name}", title: "Workloads", template: "application", namespaced: true, query: queryApplication, fill: fillApplication},
		{path: "/applications/{namespace}/{kind}/{name}", title: "Workloads", template: "workload", namespaced: true, query: queryWorkload, fill: fillWorkload},
		{path: "/denials", menu: "Denials", title: "Denials", template: "denials", namespaced: true, query: queryDenials, fill: fillDenials},
		{path: "/namespaces", menu: "Namespaces", title: "Namespaces", template: "namespaces", namespaced: true, query: queryStatus, fill: fillNamespaces},
		{path: "/tenants", menu: "Tenants", title: "Tenants", template: "tenants", query: queryTenants, fill: fillTenants},
		{path: "/classes", menu: "Classes", title: "Classes", template: "classes", namespaced: true, query: queryClasses, fill: fillClasses},
		{path: "/classes/{name}", title: "Class", template: "class", namespaced: true, query: queryClass, fill: fillClass},
		{path: "/nodes", menu: "Nodes", title: "Nodes", template: "nodes", query: queryNodes, fill: fillNodes},
		{path: "/nodes/{name}", title: "Node", template: "node", query: queryNode, fill: fillNode},
		{path: "/preview", posts: true, menu: "Preview", title: "Preview", template: "preview", query: queryPreview, fill: fillPreview},
		{path: "/drain", menu: "Drain", title: "Drain", template: "drain", query: queryDrain, fill: fillDrain},
		{path: "/impact", posts: true, menu: "Impact", title: "Impact", template: "impact", namespaced: true, query: queryImpact, fill: fillImpact},
	}
}
