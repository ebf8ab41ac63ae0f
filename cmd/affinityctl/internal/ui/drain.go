package ui

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/drain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/maintain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file builds the web UI page that simulates a node drain. For one node, the page shows the report of
// "affinityctl drain". For several nodes or a class, it shows the maintenance plan of "affinityctl maintain".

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

func fillDrain(req *viewRequest, q query) (any, error) {
	switch q.Options.(type) {
	case maintain.Options:
		plan, err := read[maintain.Report](req, q)
		if err != nil {
			return nil, err
		}
		return newAnswerView(req, q.subject, plan.Answer()), nil

	case drain.Options:
		report, err := read[drain.Report](req, q)
		if err != nil {
			return nil, err
		}
		return newAnswerView(req, "", report.Answer()), nil
	}

	// The form is empty. Reading its options shows whether the cluster is available.
	_, err := read[nodes.Report](req, nodesQuery())
	return answerView{}, err
}
