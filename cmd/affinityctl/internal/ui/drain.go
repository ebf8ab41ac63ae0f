package ui

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/drain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/maintain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/releases"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file builds the web UI page that simulates a node drain. For one node, the page shows the report of
// "affinityctl drain". For several nodes or a class, it shows the maintenance plan of "affinityctl maintain".
//
// Three terms come from those commands. The candidate is the node to drain. A placeholder is a Pod that reserves
// capacity for the evicted Pods. A Machine is a virtual machine, which has to leave the node like a Pod.

// placeChip returns the chip for the verdict on an evicted Pod.
func placeChip(verdict string) chip {
	switch verdict {
	case drain.VerdictPlaced:
		return chip{"kept", "fits"}
	case drain.VerdictMayBePlaced:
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
	Problems       messageGroups    // what blocks the drain or the plan
	Advice         []advice         // the notes that recommend an option of the form
	Remarks        []string         // the other notes

	// deniedWorkloads returns the workloads whose Pods would be denied, by namespace.
	deniedWorkloads func() map[string][]*releases.Workload
}

// Answer says in one sentence whether the node can be drained.
func (v *drainView) Answer() string {
	// Elsewhere has the evicted Pods, each with the verdict on whether it fits on another node.
	counts := map[string]int{} // by verdict
	for _, moved := range slices.Concat(v.Elsewhere, v.Machines) {
		counts[moved.Verdict]++
	}
	uncertain := counts[drain.VerdictMayBePlaced]
	unplaced := len(v.Elsewhere) + len(v.Machines) - counts[drain.VerdictPlaced] - uncertain

	switch {
	case len(v.Problems.Groups) > 0:
		return fmt.Sprintf("The drain of %s is blocked.", v.Candidate)
	case unplaced > 0:
		return fmt.Sprintf("Draining %s would leave %s without a node.", v.Candidate, output.Plural(unplaced, "Pod"))
	case uncertain > 0:
		return fmt.Sprintf("The drain of %s is uncertain: %s may not fit on another node.", v.Candidate, output.Plural(uncertain, "Pod"))
	case len(counts) == 0:
		return fmt.Sprintf("No Pod on %s needs to move.", v.Candidate)
	}
	return fmt.Sprintf("Every Pod that must leave %s fits on another node.", v.Candidate)
}

// advice is a note that recommends an option, with the link that applies it.
type advice struct{ Note, Action, Link string }

// queryDrain asks for the drain of one node, or for a maintenance plan of several.
func queryDrain(r *http.Request) (query, error) {
	parallel, err := strconv.Atoi(cmp.Or(r.FormValue("parallel"), "1"))
	if err != nil {
		return query{}, &httpError{status: http.StatusBadRequest, why: fmt.Sprintf("parallel %q is not an integer", r.FormValue("parallel"))}
	}

	names := strings.FieldsFunc(strings.Join(r.Form["node"], ","), func(r rune) bool { return r == ',' || r == ' ' })

	// The drain of one node uses only the PlaceholderOptions of the plan.
	plan := maintain.Options{Class: r.FormValue("class"), Rolling: r.FormValue("rolling") != ""}
	plan.Parallel = parallel
	plan.PriorityClass = strings.TrimSpace(r.FormValue("priority-class"))
	if r.FormValue("whole-node") != "" {
		plan.WholeNode = new(true)
	}

	// Without a class or a node, the query stays empty and only the form is shown.
	q := query{large: true}
	switch {
	case plan.Class != "":
		q.Request = newRequest("maintain", maintain.Run, plan)
	case len(names) > 1:
		plan.Nodes = names
		q.Request = newRequest("maintain", maintain.Run, plan)
	case len(names) == 1:
		q.Request = newRequest("drain", drain.Run, drain.Options{PlaceholderOptions: plan.PlaceholderOptions, Node: names[0]})
	}
	q.Namespace = strings.TrimSpace(r.FormValue("placeholder-namespace"))
	return q, nil
}

// fillDrain runs the query of queryDrain, and returns the drainView.
func fillDrain(req *viewRequest, q query) (any, error) {
	v := &drainView{links: req.links()}
	v.deniedWorkloads = sync.OnceValue(func() map[string][]*releases.Workload { return readDeniedWorkloads(req) })

	// Run the simulation before reading the node list, because that list may be served stale while it is refreshed.
	// With an empty form, neither case applies.
	var err error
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

	if v.Plan != nil {
		for _, stop := range v.Plan.Stops {
			v.addProblem(stop)
		}
		v.addNotes(v.Plan.Notes, v.Plan.Suggests)
	} else {
		v.addDrainProblems()
		v.addNotes(v.Notes, v.Suggests)
	}

	all, err := read[nodes.Report](req, nodesQuery())
	v.setNodes(all.Nodes)
	return v, err
}

func readDeniedWorkloads(req *viewRequest) map[string][]*releases.Workload {
	report, _ := read[releases.Report](req, releasesQuery("")) // without it, a denial keeps the drain's own message
	denied := map[string][]*releases.Workload{}
	for i := range report.Workloads {
		if w := &report.Workloads[i]; w.Outcome == audit.OutcomeDenied && len(w.Findings) > 0 {
			denied[w.Object.Namespace] = append(denied[w.Object.Namespace], w)
		}
	}
	return denied
}

// explainStop returns the cause of a stop, which is an object that blocks the drain. For a denied Pod it returns the
// problem of the Pod's workload instead, because that has a fix.
func (v *drainView) explainStop(stop maintain.Stop) audit.Advice {
	if stop.Reason == drain.ReasonDenied {
		namespace, pod, _ := strings.Cut(stop.Name, "/")
		node := cmp.Or(stop.Node, v.Candidate) // only the stops of a plan name their node
		for _, w := range v.deniedWorkloads()[namespace] {
			if slices.ContainsFunc(w.PodsOn(node), func(p releases.Part) bool { return p.Object.Name == pod }) {
				// readDeniedWorkloads keeps only workloads that have a finding.
				return audit.Advice{Problem: "its replacement would be denied: " + w.Findings[0].Problem, Fixes: w.Findings[0].Fixes}
			}
		}
	}

	// A denial names its Pod, so that name is removed to make the denials of one workload equal.
	object := stop.Kind + " " + stop.Name
	return audit.Advice{Problem: strings.NewReplacer(object+": ", "", object+" (", "the Pod (").Replace(stop.Message)}
}

// addDrainProblems lists what blocks the drain of one node, with the reasons that a plan uses.
func (v *drainView) addDrainProblems() {
	explained := map[string]bool{}
	for _, b := range v.PodBlockers() {
		explained[b.Pod] = true
		v.addProblem(maintain.Stop{Kind: "Pod", Name: b.Pod, Reason: b.Reason, Message: b.Message})
	}
	v.addUnplaced("Pod", v.Elsewhere, explained)
	v.addUnplaced("Machine", v.Machines, explained)

	for _, pod := range v.Unmanaged {
		v.addProblem(maintain.Stop{Kind: "Pod", Name: pod, Reason: "Unmanaged", Message: "it has no controller, so it will not be recreated"})
	}
	for i := range v.Budgets {
		if b := &v.Budgets[i]; b.Stops {
			message := strings.TrimLeft(b.Describe(), ": ") // Describe returns text that follows the budget's name
			v.addProblem(maintain.Stop{Kind: "PodDisruptionBudget", Name: b.Budget, Reason: drain.ReasonBudget, Message: message})
		}
	}
}

// addUnplaced adds a problem for each Pod or Machine that fits on no other node, unless it is explained already.
func (v *drainView) addUnplaced(kind string, moved []drain.Elsewhere, explained map[string]bool) {
	for i := range moved {
		e := &moved[i]
		hasNewNode := e.Node != ""
		if !hasNewNode && !explained[e.Pod] {
			message := "fits on no node" + drain.DescribeAlternatives(e.Possible) + ": " + strings.Join(e.Reasons, "; ")
			v.addProblem(maintain.Stop{Kind: kind, Name: e.Pod, Reason: drain.ReasonNoPlace, Message: message})
		}
	}
}

// addProblem adds an object to the group of its cause.
func (v *drainView) addProblem(stop maintain.Stop) {
	object := stop.Kind + " " + stop.Name
	if stop.Node != "" {
		object += " on " + stop.Node
	}
	v.Problems.add(chip{"denied", stop.Reason}, v.explainStop(stop), object)
}

// addNotes adds each note that recommends an option to Advice, with a link that applies the option. The other notes
// go to Remarks. For each option, suggests lists the notes that recommend it.
func (v *drainView) addNotes(notes []string, suggests drain.Suggestions) {
	for _, note := range notes {
		switch {
		case slices.Contains(suggests.Rolling, note):
			v.Advice = append(v.Advice, advice{note, "Plan a rolling maintenance", v.With("rolling", "yes")})
		case slices.Contains(suggests.WholeNode, note):
			v.Advice = append(v.Advice, advice{note, "Reserve a whole node", v.With("whole-node", "yes")})
		case slices.Contains(suggests.PriorityClass, note):
			v.Advice = append(v.Advice, advice{note, "Choose a PriorityClass", "#priority-class"})
		default:
			v.Remarks = append(v.Remarks, note)
		}
	}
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
