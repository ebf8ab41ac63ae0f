package ui

import (
	"net/http"
	"slices"
	"strings"
)

// drainReport is what the page reads of affinityctl drain.
type drainReport struct {
	Candidate     string
	Reschedulable []string
	Placeholder   *struct{ Requests map[string]string }
	Refused       []struct{ Reason string }
	Absorb        []struct{ Node string }
	Elsewhere     []elsewhere
	Machines      []elsewhere
	Compare       struct {
		DrainSized struct{ Requests map[string]string }
	}
	Budgets          []budget
	Unmanaged, Notes []string
}

// budget is a PodDisruptionBudget that holds up a drain.
type budget struct {
	Budget, Why string
	Stops       bool
	Rounds      int
	Pods        []string
}

type elsewhere struct {
	Pod, Verdict, Node string
	Possible, Reasons  []string
}

// State says how sure the place is.
func (e *elsewhere) State() chip {
	switch e.Verdict {
	case "Placed":
		return chip{"kept", "has a place"}
	case "MayBePlaced":
		return chip{"warned", "may have a place"}
	case "Contended":
		return chip{"warned", "only if others leave room"}
	}
	return chip{"denied", "has no place"}
}

type drainView struct {
	drainReport
	links
	Node           string
	Nodes, Classes []string // to choose from
	Before, After  []bar
	Plan           *plan
}

// askDrain asks about one node, or for a plan of several.
func askDrain(r *http.Request, q question) (question, error) {
	nodes := strings.FieldsFunc(strings.Join(r.Form["node"], ","), func(r rune) bool { return r == ',' || r == ' ' })
	class := r.FormValue("class")
	switch {
	case class != "":
		q.verb = []string{"maintain", "--class=" + class}
	case len(nodes) > 1:
		q.verb = append([]string{"maintain", "--"}, nodes...)
	case len(nodes) == 1:
		q.verb = append(slices.Clone(q.verb), "--", nodes[0])
	default:
		q.verb = nil
	}
	return q, nil
}

func fillDrain(l *look, q question) (_ any, err error) {
	v := &drainView{links: links{l.URL}, Node: l.FormValue("node")}
	switch { // first: the nodes may be shown as they were, and asked for anew beside it
	case len(q.verb) == 0:
	case q.verb[0] == "maintain":
		v.Plan, err = read[*plan](l, q)
	default:
		v.drainReport, err = read[drainReport](l, q)
	}
	if err != nil {
		return nil, err
	}
	nodes, err := read[nodeList](l, views[0].question)
	v.among(nodes.Nodes)
	return v, err
}

// among gives the view what there is to choose from, and what a drain does to the other nodes.
func (v *drainView) among(nodes []node) {
	for i := range nodes {
		v.Nodes, v.Classes = append(v.Nodes, nodes[i].Name), append(v.Classes, nodes[i].Classes...)
	}
	v.Nodes = v.Nodes[:min(len(v.Nodes), mostTiles)] // any other can be typed
	slices.Sort(v.Classes)
	v.Classes = slices.Compact(v.Classes)
	if v.Candidate != "" {
		v.Before = room(nodes, func(n *node) bool { return n.Name != v.Candidate })
		v.After = after(nodes, v.Candidate, v.Compare.DrainSized.Requests)
	}
}

// after is what the other nodes have to carry when all that leaves runs there.
func after(nodes []node, gone string, leaving map[string]string) []bar {
	arrived := node{Schedulable: true, Usage: &usage{Requested: leaving}}
	return room(append(slices.Clone(nodes), arrived), func(n *node) bool { return n.Name != gone })
}

// plan is what the page reads of affinityctl maintain.
type plan struct {
	Works bool
	Stops []struct{ Message string }
	Steps []struct {
		Nodes, Cordon []string
		Placeholders  []struct {
			Name     string
			Requests map[string]string
			Hosts    []string
		}
		Pods, Machines []leaver
		Budgets        []budget
		Rounds         int
	}
	Cost, Given cost
	Notes       []string
}

type cost struct{ Moves, Twice, Unplaced, Rounds int }

type leaver struct {
	Name, From, Verdict, Node string
	Hosts                     int
	Reasons, Unknown          []string
}

// State says how sure the place is.
func (l *leaver) State() chip { return (&elsewhere{Verdict: l.Verdict}).State() }
