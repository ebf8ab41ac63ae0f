package ui

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/drain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/maintain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file builds the web UI page that simulates a node drain. For one node, the page shows the report of
// "affinityctl drain". For several nodes or a class, it shows the maintenance plan of "affinityctl maintain".
//
// Three terms come from those commands. The candidate is the node to drain. A placeholder is a Pod that reserves
// capacity for the evicted Pods. A Machine is a virtual machine, which has to leave the node like a Pod.

// placeChip returns the chip for the verdict on an evicted Pod.
func placeChip(verdict string) chip {
	switch verdict {
	case disruption.VerdictPlaced:
		return chip{"kept", "fits"}
	case disruption.VerdictMayBePlaced:
		return chip{"warned", "may fit"}
	}
	return chip{"denied", "fits on no node"}
}

type drainView struct {
	drain.Report // the result for one node; zero if Plan is set or the form names no node
	links
	Nodes, Classes []string         // options for the form
	Before, After  []bar            // the requested resources of the other nodes
	Plan           *maintain.Report // the result for several nodes, or nil
	Subject        string           // the nodes of the Plan, which its headline only counts
	Summary        output.Summary   // of the drain or the plan
}

// action is a link that applies the option that a note recommends.
type action struct{ Text, Link string }

// Action returns the link for a note's option, or nil if the form does not have that option.
func (v *drainView) Action(note output.Note) *action {
	switch {
	case note.Flag == "--rolling":
		return &action{"Plan a rolling maintenance", v.With("rolling", "yes")}
	case note.Flag == "--whole-node":
		return &action{"Reserve a whole node", v.With("whole-node", "yes")}
	case note.Flag == "--priority-class":
		return &action{"Choose a PriorityClass", "#priority-class"}
	case note.Flag == "--maintenance-taint": // only the user knows whether that is true, so the link does not apply it
		return &action{"Name the taint", "#maintenance-taint"}
	case note.Flag == "-n" && note.Value != "":
		return &action{"Use namespace " + note.Value, v.With("placeholder-namespace", note.Value)}
	case note.Flag == "-n":
		return &action{"Choose a namespace", "#placeholder-namespace"}
	}
	return nil
}

// Options returns the notes that recommend an option of the form.
func (v *drainView) Options() []output.Note {
	return slices.DeleteFunc(slices.Clone(v.Summary.Notes), func(note output.Note) bool { return v.Action(note) == nil })
}

// Remarks returns the notes that recommend no option.
func (v *drainView) Remarks() (texts []string) {
	for _, note := range v.Summary.Notes {
		if note.Flag == "" {
			texts = append(texts, note.String())
		}
	}
	return texts
}

// shownCause is a cause of the Summary, with its chip and the names of its objects.
type shownCause struct {
	output.Cause
	State   chip
	Objects string
}

// Causes returns what blocks the drain or the plan, or makes it uncertain.
func (v *drainView) Causes() []shownCause {
	const maxNames = 3 // the page lists every Pod further down
	kinds := map[output.Severity]string{output.Blocking: "denied", output.Uncertain: "warned", output.Harmless: "kept"}
	causes, _ := firstRows(v.Summary.Causes, pageSize)
	return output.MapSlice(causes, func(c output.Cause) shownCause {
		return shownCause{c, chip{kinds[c.Severity], c.Reason}, c.Kind + " " + output.Some(c.Names, maxNames)}
	})
}

// IsUnmanaged reports whether no controller recreates a Pod of the drained node.
func (v *drainView) IsUnmanaged(pod string) bool { return slices.Contains(v.Unmanaged, pod) }

// queryDrain asks for the drain of one node, or for a maintenance plan of several.
func queryDrain(req *viewRequest) (query, error) {
	parallel, err := strconv.Atoi(cmp.Or(req.FormValue("parallel"), "1"))
	if err != nil || parallel < 1 {
		return query{}, invalidInput("parallel %q is not a positive integer", req.FormValue("parallel"))
	}

	list := func(field string) []string { return splitList(strings.Join(req.Form[field], ",")) }
	names := list("node")

	// The drain of one node uses only the PlaceholderOptions of the plan.
	plan := maintain.Options{Class: req.FormValue("class"), Rolling: req.FormValue("rolling") != ""}
	plan.Parallel = parallel
	plan.PriorityClass = req.field("priority-class")
	plan.MaintenanceTaints = list("maintenance-taint")
	if req.FormValue("whole-node") != "" {
		plan.WholeNode = new(true)
	}

	// Without a class or a node, the query stays empty and only the form is shown.
	q := query{large: true}
	switch {
	case plan.Class != "" && len(names) > 0:
		return query{}, invalidInput("Enter either nodes or a class, not both. Clear the nodes, or set the class to none.")
	case plan.Class != "":
		q.subject = "All nodes in class " + plan.Class
		q.Request = newRequest("maintain", maintain.Run, plan)
	case len(names) > 1:
		q.subject = "Nodes " + output.Some(names, output.MaxListed)
		plan.Nodes = names
		q.Request = newRequest("maintain", maintain.Run, plan)
	case len(names) == 1:
		q.Request = newRequest("drain", drain.Run, drain.Options{PlaceholderOptions: plan.PlaceholderOptions, Node: names[0]})
	}
	q.Namespace = req.field("placeholder-namespace")
	return q, nil
}

// fillDrain runs the query of queryDrain, and returns the drainView.
func fillDrain(req *viewRequest, q query) (any, error) {
	v := &drainView{links: req.links(), Subject: q.subject}

	// Run the simulation before reading the node list, because that list may be served stale while it is refreshed.
	// With an empty form, neither case applies.
	var err error
	switch q.Options.(type) {
	case maintain.Options:
		v.Plan = &maintain.Report{}
		*v.Plan, err = read[maintain.Report](req, q)
		v.Summary = v.Plan.Summary
	case drain.Options:
		v.Report, err = read[drain.Report](req, q)
		v.Summary = v.Report.Summary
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
		v.Nodes = append(v.Nodes, all[i].Name)
		v.Classes = append(v.Classes, all[i].Classes...)
	}
	v.Nodes = v.Nodes[:min(len(v.Nodes), maxTiles)] // the user can type any other name
	slices.Sort(v.Classes)
	v.Classes = slices.Compact(v.Classes)

	drainsOneNode := v.Candidate != ""
	if drainsOneNode {
		remains := func(n *nodes.Node) bool { return n.Name != v.Candidate }
		v.Before = resourceBars(all, remains)

		// An extra node without capacity carries the requests of the evicted Pods.
		arrived := nodes.Node{Schedulable: true, Usage: &nodes.Usage{Requested: v.Compare.DrainSized.Requests}}
		v.After = resourceBars(append(slices.Clone(all), arrived), remains)
	}
}
