package ui

// view describes one page of the UI: its path, the command that it runs and the template that
// renders the report.
type view struct {
	path     string // pattern of http.ServeMux
	posts    bool   // also accept POST, for a form with a manifest
	menu     string // label in the menu; empty if the view is only linked from others
	title    string
	template string   // name of the template; NAME-form is the part that live updates do not replace
	watch    []string // resources whose changes refresh the view
	// namespaced is set if the view can show a single namespace, selected by its path or by the
	// namespace parameter.
	namespaced bool
	// query returns the command to run for an HTTP request.
	query func(req *viewRequest) (query, error)
	// fill runs the query and returns the data for the template.
	fill func(req *viewRequest, q query) (any, error)
}

// refreshes reports whether an open page of the view updates its content.
func (v *view) refreshes() bool { return len(v.watch) > 0 }

var views []view

func init() { // avoids an initialization cycle: the fill functions refer to views
	const classResource = "affinityclasses.cozystack.io"
	// A workload whose Pods are denied changes no Pod, so its controller is watched too.
	workloads := []string{"pods", "deployments.apps", "statefulsets.apps", "daemonsets.apps", "jobs.batch", "cronjobs.batch", "helmreleases.helm.toolkit.fluxcd.io", "namespaces"}
	views = []view{
		{path: "/{$}", menu: "Overview", title: "Overview", template: "overview", namespaced: true, watch: append([]string{"nodes", classResource}, workloads...),
			query: queryStatus, fill: fillOverview},
		{path: "/applications", menu: "Workloads", title: "Workloads", template: "applications", namespaced: true, watch: workloads,
			query: queryApplications, fill: fillApplications},
		{path: "/applications/{namespace}/{name}", title: "Workloads", template: "application", namespaced: true, watch: workloads,
			query: queryApplication, fill: fillApplication},
		{path: "/denials", menu: "Denials", title: "Denials", template: "denials", namespaced: true, watch: append([]string{"events"}, workloads...),
			query: queryDenials, fill: fillDenials},
		{path: "/namespaces", menu: "Namespaces", title: "Namespaces", template: "namespaces", namespaced: true, watch: []string{"namespaces", "tenants.apps.cozystack.io", classResource},
			query: queryStatus, fill: fillNamespaces},
		{path: "/tenants", menu: "Tenants", title: "Tenants", template: "tenants", watch: []string{"tenants.apps.cozystack.io", classResource},
			query: queryTenants, fill: fillTenants},
		{path: "/classes", menu: "Classes", title: "Classes", template: "classes", namespaced: true, watch: append([]string{"nodes", classResource}, workloads...),
			query: queryClasses, fill: fillClasses},
		{path: "/classes/{name}", title: "Class", template: "class", namespaced: true, watch: append([]string{"nodes", classResource}, workloads...),
			query: queryClass, fill: fillClass},
		{path: "/nodes", menu: "Nodes", title: "Nodes", template: "nodes", watch: []string{"nodes", "pods", classResource},
			query: queryNodes, fill: fillNodes},
		{path: "/nodes/{name}", title: "Node", template: "node", watch: []string{"nodes", "pods"},
			query: queryNode, fill: fillNode},
		{path: "/preview", posts: true, menu: "Preview", title: "Preview", template: "preview",
			query: queryPreview, fill: fillPreview},
		{path: "/drain", menu: "Drain", title: "Drain", template: "drain", watch: []string{"nodes", "pods"},
			query: queryDrain, fill: fillDrain},
		{path: "/impact", posts: true, menu: "Impact", title: "Impact", template: "impact", namespaced: true,
			query: queryImpact, fill: fillImpact},
	}
}
