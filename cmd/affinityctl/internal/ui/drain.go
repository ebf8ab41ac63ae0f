package ui

import (
	"net/http"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/drain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/maintain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
)

// This file builds the web UI page that simulates a node drain.

// placeChip returns the chip for the verdict on an evicted Pod.
func placeChip(verdict string) chip {
	switch verdict {
	case drain.VerdictPlaced:
		return chip{"kept", "fits"}
	case drain.VerdictMayBePlaced:
		return chip{"warned", "may fit"}
	case drain.VerdictContended:
		return chip{"warned", "competes for capacity"}
	}
	return chip{"denied", "does not fit"}
}

type drainView struct {
	drain.Report
	links
	Node           string
	Nodes, Classes []string // options for the form
	Before, After  []bar
	Plan           *maintain.Report
}

// queryDrain asks for the drain of one node, or for a maintenance plan of several.
func queryDrain(r *http.Request) (query, error) {
	names := strings.FieldsFunc(strings.Join(r.Form["node"], ","), func(r rune) bool { return r == ',' || r == ' ' })
	q := query{large: true}
	switch class := r.FormValue("class"); {
	case class != "":
		q.Request = newRequest("maintain", maintain.Run, maintain.Options{Class: class, Parallel: 1})
	case len(names) > 1:
		q.Request = newRequest("maintain", maintain.Run, maintain.Options{Nodes: names, Parallel: 1})
	case len(names) == 1:
		q.Request = newRequest("drain", drain.Run, drain.Options{Node: names[0]})
	}
	return q, nil
}

func fillDrain(req *viewRequest, q query) (_ any, err error) {
	v := &drainView{links: links{req.URL}, Node: req.FormValue("node")}
	// This query goes first, because the node list may be served stale while it is refreshed.
	switch q.Options.(type) {
	case maintain.Options:
		v.Plan = &maintain.Report{}
		*v.Plan, err = read[maintain.Report](req, q)
	case drain.Options:
		v.Report, err = read[drain.Report](req, q)
	}
	if err != nil {
		return nil, err
	}
	all, err := read[nodes.Report](req, nodesQuery())
	v.setNodes(all.Nodes)
	return v, err
}

// setNodes fills in the form's options, and the resource bars of the other nodes before and after
// the drain.
func (v *drainView) setNodes(all []nodes.Node) {
	for i := range all {
		v.Nodes, v.Classes = append(v.Nodes, all[i].Name), append(v.Classes, all[i].Classes...)
	}
	v.Nodes = v.Nodes[:min(len(v.Nodes), maxTiles)] // the user can type any other name
	slices.Sort(v.Classes)
	v.Classes = slices.Compact(v.Classes)
	if v.Candidate != "" {
		v.Before = resourceBars(all, func(n *nodes.Node) bool { return n.Name != v.Candidate })
		v.After = barsAfterDrain(all, v.Candidate, v.Compare.DrainSized.Requests)
	}
}

// barsAfterDrain returns the resource bars of the remaining nodes, including the requests of the
// evicted Pods.
func barsAfterDrain(all []nodes.Node, gone string, leaving map[string]string) []bar {
	arrived := nodes.Node{Schedulable: true, Usage: &nodes.Usage{Requested: leaving}}
	return resourceBars(append(slices.Clone(all), arrived), func(n *nodes.Node) bool { return n.Name != gone })
}
