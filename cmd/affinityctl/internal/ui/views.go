package ui

import (
	"net/http"
	"slices"
	"strings"
)

// view is a row of the table: which verb is asked for a path, and how its JSON is shown.
type view struct {
	path     string // pattern of http.ServeMux
	posts    bool   // a form may be too long for a URL
	menu     string // name in the menu; empty: it is reached from another view
	title    string
	template string   // in assets; with "-form" after it, what stays while the rest is renewed
	watch    []string // resources that change it; none: it is asked by a form
	question question
	ask      asker // nil: the question is always the same
	// fill gives the template its data.
	fill func(l *look, q question) (any, error)
}

// asker makes the question of a request.
type asker func(r *http.Request, q question) (question, error)

var views []view

func init() { // what fills a view may link to others
	views = []view{
		{path: "/nodes", menu: "Nodes", title: "Nodes", template: "nodes", watch: []string{"nodes", "pods", "affinityclasses.cozystack.io"},
			question: question{verb: []string{"nodes", "--requests"}}, ask: choose("class", "taint", "selector", "sort-by"), fill: fillNodes},
		{path: "/nodes/{name}", title: "Node", template: "node", watch: []string{"nodes", "pods"},
			question: question{verb: []string{"nodes", "--"}}, ask: named, fill: fillNode},
		{path: "/applications", menu: "Applications", title: "Applications", template: "applications", watch: []string{"helmreleases.helm.toolkit.fluxcd.io", "pods"},
			question: question{verb: []string{"releases"}}, ask: inNamespace(choose("class", "verdict", "node")), fill: fillApplications},
		{path: "/applications/{namespace}/{name}", title: "Application", template: "application", watch: []string{"helmreleases.helm.toolkit.fluxcd.io", "pods"},
			question: question{verb: []string{"releases"}}, ask: named, fill: fillApplication},
		{path: "/classes", menu: "Classes", title: "Classes", template: "classes", watch: []string{"affinityclasses.cozystack.io", "nodes", "pods"},
			question: question{verb: []string{"classes"}}, fill: fillClasses},
		{path: "/classes/{name}", title: "Class", template: "class", watch: []string{"affinityclasses.cozystack.io", "nodes", "pods"},
			question: question{verb: []string{"classes", "--"}}, ask: named, fill: fillClass},
		{path: "/tenants", menu: "Tenants", title: "Tenants", template: "tenants", watch: []string{"tenants.apps.cozystack.io", "affinityclasses.cozystack.io"},
			question: question{verb: []string{"tenants"}}, fill: fillTenants},
		{path: "/denials", menu: "Denials", title: "Denials", template: "denials", watch: []string{"events"},
			question: question{verb: []string{"denials"}}, ask: inNamespace(choose()), fill: fillDenials},
		{path: "/preview", posts: true, menu: "Preview", title: "Preview", template: "preview",
			question: question{verb: []string{"preview", "--explain"}, large: true}, ask: askPreview, fill: fillPreview},
		{path: "/drain", menu: "Drain", title: "Drain", template: "drain", watch: []string{"nodes", "pods"},
			question: question{verb: []string{"drain"}, large: true}, ask: askDrain, fill: fillDrain},
		{path: "/impact", posts: true, menu: "Impact", title: "Impact", template: "impact",
			question: question{verb: []string{"impact", "--filename=-"}, large: true}, ask: askImpact, fill: fillImpact},
	}
}

// choose takes the flags by which a part of the report is chosen from the URL.
func choose(flags ...string) asker {
	return func(r *http.Request, q question) (question, error) {
		q.choice = map[string]string{}
		for _, flag := range flags {
			q.choice[flag] = r.FormValue(strings.TrimSuffix(flag, "-by"))
		}
		return q, nil
	}
}

// inNamespace asks about the namespace of the URL, if it has one. A verb that ignores it would
// have its whole answer kept once for each name.
func inNamespace(ask asker) asker {
	return func(r *http.Request, q question) (question, error) {
		if namespace := strings.TrimSpace(r.FormValue("namespace")); namespace != "" {
			q.verb = append(slices.Clone(q.verb), "--namespace="+namespace)
		}
		return ask(r, q)
	}
}

// named asks about the object of the path. A name is never taken for a flag.
func named(r *http.Request, q question) (question, error) {
	verb := append([]string{}, q.verb...)
	if namespace := r.PathValue("namespace"); namespace != "" {
		verb = append(verb, "--namespace="+namespace, "--")
	}
	q.verb = append(verb, r.PathValue("name"))
	return q, nil
}
