package ui

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/workloads"
)

// This file builds the web UI pages that list nodes and show one node.

// nodeBars returns a node's bars for CPU, memory, Pods, extended resources and any other that is requested.
func nodeBars(n *nodes.Node) []bar {
	if n.Usage == nil {
		return nil
	}

	always := []string{"cpu", "memory", "pods"}
	var bars []bar
	for _, name := range always {
		bars = append(bars, newBar(name, n.Usage.Requested[name], n.Usage.Allocatable[name]))
	}

	// Requested has a key for every allocatable resource, even if no Pod requests it.
	for _, name := range sortedKeys(n.Usage.Requested) {
		other := newBar(name, n.Usage.Requested[name], n.Usage.Allocatable[name])
		isOffered := isExtendedResource(name) && other.Has != "0"
		if !slices.Contains(always, name) && (other.Percent > 0 || isOffered) {
			bars = append(bars, other)
		}
	}
	return bars
}

// isExtendedResource reports whether a resource has a domain, as in nvidia.com/gpu. Built-in ones have none.
func isExtendedResource(name string) bool { return strings.Contains(name, "/") }

// bar shows the requested share of a resource.
type bar struct {
	Name, Used, Has string // Used is the requested quantity, and Has the allocatable one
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

// newBar returns the bar of a resource. used and has are quantities.
func newBar(name, used, has string) bar {
	b := bar{Name: name, Used: formatQuantity(name, used), Has: formatQuantity(name, has)}
	allocatable, allocatableErr := resource.ParseQuantity(cmp.Or(has, "0"))
	requested, requestedErr := resource.ParseQuantity(cmp.Or(used, "0"))
	if allocatableErr == nil && requestedErr == nil && allocatable.Sign() > 0 {
		b.Percent = int(100*requested.AsApproximateFloat64()/allocatable.AsApproximateFloat64() + 0.5)
	}
	return b
}

// formatQuantity rounds a quantity for display. Memory and storage are shown in Gi.
func formatQuantity(name, text string) string {
	quantity, err := resource.ParseQuantity(cmp.Or(text, "0"))
	if err != nil {
		return text
	}

	value := quantity.AsApproximateFloat64()
	unit := ""
	if name == "memory" || name == "ephemeral-storage" {
		value /= 1 << 30
		unit = "Gi"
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
}

// nodesQuery lists all nodes with their requested resources. Several views share its result.
func nodesQuery() query {
	return query{Request: newRequest("nodes", nodes.Run, nodes.Options{Requests: true})}
}

// readNodes returns the nodes for a view that also works without them, or a note that says why they
// are missing. A user who is limited to some namespaces gets neither nodes nor a note, because that user
// is not allowed to see the Pods that fill the nodes.
func readNodes(req *viewRequest) ([]nodes.Node, []string) {
	if req.access.Limited {
		return nil, nil
	}
	all, err := read[nodes.Report](req, nodesQuery())
	if err != nil {
		return nil, []string{"Could not read the nodes and their capacity: " + forPage(err.Error())}
	}
	return all.Nodes, nil
}

func queryNodes(req *viewRequest) (query, error) {
	filter := nodes.Filter{Class: req.FormValue("class"), Taint: req.FormValue("taint"), Selector: req.FormValue("selector"), SortBy: req.FormValue("sort")}
	return withFilter(nodesQuery(), (*nodes.Report).Filter, filter), nil
}

func fillNodes(req *viewRequest, q query) (any, error) {
	found, err := read[nodes.Report](req, q)
	if err != nil {
		return nil, err
	}

	v := nodesView{Report: found}
	v.Nodes, v.pages = paginate(req, searchRows(req, found.Nodes, func(n *nodes.Node) string { return n.Name }))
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

func queryNode(req *viewRequest) (query, error) {
	return query{Request: newRequest("nodes", nodes.Describe, nodes.DescribeOptions{Name: req.PathValue("name")})}, nil
}

func fillNode(req *viewRequest, q query) (any, error) {
	detail, err := read[nodes.Detail](req, q)
	if err != nil {
		return nil, err
	}
	v := nodeView{links: req.links(), Detail: detail}

	name := req.PathValue("name")
	all, err := read[nodes.Report](req, nodesQuery())
	if err != nil {
		return nil, err
	}
	if at := slices.IndexFunc(all.Nodes, func(n nodes.Node) bool { return n.Name == name }); at >= 0 {
		v.Node = all.Nodes[at]
	}

	// The page also works without the workloads. After an error, running is empty.
	running, err := read[workloads.Report](req, releasesQuery(metav1.NamespaceAll))
	v.Rows = workloadRows(&running, workloads.Filter{Node: name})
	v.Notes = slices.Concat(all.Notes, running.Notes)
	if err != nil {
		v.Notes = append(v.Notes, "Could not read the Pods on this node: "+forPage(err.Error()))
	}
	return &v, nil
}
