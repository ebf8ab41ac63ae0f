package ui

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strconv"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/releases"
)

// This file builds the web UI pages that list nodes and show one node.

// nodeBars returns a node's bars for CPU, memory, Pods, extended resources and any other that is requested.
func nodeBars(n *nodes.Node) []bar {
	if n.Usage == nil {
		return nil
	}
	bars := []bar{}
	for _, name := range []string{"cpu", "memory", "pods"} {
		bars = append(bars, newBar(name, n.Usage.Requested[name], n.Usage.Allocatable[name]))
	}
	for _, name := range slices.Sorted(maps.Keys(n.Usage.Requested)) {
		more := newBar(name, n.Usage.Requested[name], n.Usage.Allocatable[name])
		if (more.Percent > 0 || isExtendedResource(name) && more.Has != "0") && !slices.ContainsFunc(bars, func(b bar) bool { return b.Name == name }) {
			bars = append(bars, more)
		}
	}
	return bars
}

// bar shows the requested share of a resource.
type bar struct {
	Name, Used, Has string
	Percent         int
}

// Full returns the bar's CSS class: "", "near" or "full".
func (b bar) Full() string {
	switch {
	case b.Percent >= 100:
		return "full"
	case b.Percent >= 85:
		return "near"
	}
	return ""
}

// Width returns the drawn width in percent.
func (b bar) Width() int { return min(b.Percent, 100) }

func newBar(name, used, has string) bar {
	b := bar{Name: name, Used: formatQuantity(name, used), Has: formatQuantity(name, has)}
	of, err := resource.ParseQuantity(cmp.Or(has, "0"))
	is, wrong := resource.ParseQuantity(cmp.Or(used, "0"))
	if err == nil && wrong == nil && of.Sign() > 0 {
		b.Percent = int(100*is.AsApproximateFloat64()/of.AsApproximateFloat64() + 0.5)
	}
	return b
}

// formatQuantity rounds a quantity for display. Memory and storage are shown in Gi.
func formatQuantity(name, text string) string {
	quantity, err := resource.ParseQuantity(cmp.Or(text, "0"))
	if err != nil {
		return text
	}
	value, unit := quantity.AsApproximateFloat64(), ""
	if name == "memory" || name == "ephemeral-storage" {
		value, unit = value/(1<<30), "Gi"
	}
	digits := 1
	if value >= 10 || value == float64(int(value)) {
		digits = 0
	}
	return strconv.FormatFloat(value, 'f', digits, 64) + unit
}

type nodesView struct {
	nodes.Report
	pages
	Classes, Taints []string // options for the filter form
	Sorts           []string
}

// nodesQuery lists all nodes with their requested resources. Several views share its result.
func nodesQuery() query {
	return query{Request: newRequest("nodes", nodes.Run, nodes.Options{Requests: true})}
}

// readNodes returns the nodes for a view that also works without them, or a note that says why they
// are missing. A user of single namespaces may not see the Pods that fill the nodes, and gets neither.
func readNodes(req *viewRequest) ([]nodes.Node, []string) {
	if req.access.Limited {
		return nil, nil
	}
	all, err := read[nodes.Report](req, nodesQuery())
	if err != nil {
		return nil, []string{"Could not read the nodes and their capacity: " + err.Error()}
	}
	return all.Nodes, nil
}

func queryNodes(r *http.Request) (query, error) {
	filter := nodes.Filter{Class: r.FormValue("class"), Taint: r.FormValue("taint"), Selector: r.FormValue("selector"), SortBy: r.FormValue("sort")}
	return withFilter(nodesQuery(), (*nodes.Report).Filter, filter), nil
}

func fillNodes(req *viewRequest, q query) (any, error) {
	found, err := read[nodes.Report](req, q)
	if err != nil {
		return nil, err
	}
	whole, err := read[nodes.Report](req, nodesQuery())
	if err != nil {
		return nil, err
	}
	v := nodesView{Report: found, Sorts: []string{"cpu", "memory", "pods"}}
	v.Nodes, v.pages = paginate(req, searchRows(req, found.Nodes, func(n *nodes.Node) string { return n.Name }))
	classes, taints := map[string]bool{}, map[string]bool{}
	for _, n := range whole.Nodes {
		for _, name := range n.Classes {
			classes[name] = true
		}
		for _, taint := range n.Taints {
			taints[taint] = true
		}
	}
	v.Classes, v.Taints = slices.Sorted(maps.Keys(classes)), slices.Sorted(maps.Keys(taints))
	return &v, nil
}

// nodeView is the data of the page for one node.
type nodeView struct {
	links
	Node   nodes.Node
	Detail nodes.Detail
	Rows   []workloadRow
	Notes  []string // why Rows may be incomplete
}

func queryNode(r *http.Request) (query, error) {
	return query{Request: newRequest("nodes", nodes.Describe, nodes.DescribeOptions{Name: r.PathValue("name")})}, nil
}

func fillNode(req *viewRequest, q query) (any, error) {
	v := nodeView{links: req.links()}
	var err error
	if v.Detail, err = read[nodes.Detail](req, q); err != nil {
		return nil, err
	}
	name := req.PathValue("name")
	all, err := read[nodes.Report](req, nodesQuery())
	if err != nil {
		return nil, err
	}
	if at := slices.IndexFunc(all.Nodes, func(n nodes.Node) bool { return n.Name == name }); at >= 0 {
		v.Node = all.Nodes[at]
	}
	on, err := read[releases.Report](req, releasesQuery(""))
	if v.Rows, v.Notes = workloadRows(&on, releases.Filter{Node: name}), on.Notes; err != nil {
		v.Notes = []string{"Could not read the Pods on this node: " + err.Error()}
	}
	return &v, nil
}
