package maintain

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/drain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/summary"
)

// This file reports whether a plan can go ahead, and groups what blocks it by cause.

// summarizer holds what explains a plan.
type summarizer struct {
	report    *Report
	question  *maintenance.Question
	predictor *drain.Predictor
	rolling   *Report // the same plan with --rolling; nil unless that places more Pods
}

// summarize returns the headline and the causes. unread describes the missing input that could block the plan.
func (s *summarizer) summarize(unread []string) summary.Summary {
	r := s.report
	var causes []summary.Cause
	for _, stop := range r.Stops {
		causes = append(causes, s.explain(stop))
	}
	if len(r.Stops) == 0 { // the doubts of a blocked plan may change with its fix
		causes = doubtCauses(r.Steps)
	}
	causes = drain.GroupCauses(append(causes, drain.UnreadCauses(unread)...))

	subject := "The maintenance of " + output.Plural(len(s.question.Nodes), "node")
	var headline string
	switch {
	case r.Works:
		headline = fmt.Sprintf("%s can go ahead, %d at a time.", subject, r.Parallel)
	case len(r.Stops) == 0:
		headline = drain.Headline(subject+" is uncertain: ", causes)
	case s.rolling != nil && len(s.rolling.Stops) == 0:
		headline = drain.Headline(subject+" is blocked only because it cordons them all at once: ", causes)
	default:
		headline = drain.Headline(subject+" is blocked: ", causes)
	}
	return summary.Summary{Headline: headline, Causes: causes}
}

// doubtCauses returns a cause for each move that is not certain to succeed.
func doubtCauses(steps []Step) (causes []summary.Cause) {
	add := func(kind string, moves []Move) {
		for _, move := range moves {
			if move.Verdict != drain.VerdictPlaced {
				causes = append(causes, summary.Cause{Severity: summary.Uncertain, Reason: drain.ReasonMayNotFit, Kind: kind, Names: []string{move.Name}, Problem: move.doubt})
			}
		}
	}
	for i := range steps {
		add("Pod", steps[i].Pods)
		add("Machine", steps[i].Machines)
	}
	return causes
}

// explain returns the cause of a stop. For a Pod that fits nowhere it adds the plan's own part in that, because the
// scheduler model does not report on the nodes that the plan cordons.
func (s *summarizer) explain(stop Stop) summary.Cause {
	cause := stop.cause
	if stop.Reason != drain.ReasonNoPlace {
		return cause
	}

	// The nodes that the plan cordons pass the node selector, so they precede the obstacles of the nodes that do not.
	afterSelected := slices.IndexFunc(cause.Obstacles, func(o summary.Obstacle) bool {
		return o.Stage == placement.StageNodeSelector || o.Stage == placement.StageUnschedulable
	})
	if afterSelected < 0 {
		afterSelected = len(cause.Obstacles)
	}
	insert := func(at int, text string) {
		cause.Obstacles = slices.Insert(slices.Clone(cause.Obstacles), at, summary.Obstacle{Stage: "the plan", Rule: text, Text: text})
	}

	const cordoned = "other nodes that suit it are cordoned for this maintenance"
	taint := findStayingTaint(s.question, stop.place)
	switch {
	case taint != nil:
		insert(0, "the taint "+taint.ToString()+" is not tolerated, and stays after the maintenance")
		cause.Obstacles = append(cause.Obstacles[:1], slices.DeleteFunc(cause.Obstacles[1:], func(o summary.Obstacle) bool { return o.Stage == placement.StageTaints })...)
		cause.Option = summary.Note{Text: "tolerate the taint; only if your maintenance removes it, name it", Flag: "--maintenance-taint", Value: taint.Key}
	case s.rollingHelps(stop):
		insert(0, cordoned)
		cause.Option = summary.Note{Text: "let the waiting nodes take Pods", Flag: "--rolling"}
	case s.cordonsSelectedNode(stop.place):
		insert(afterSelected, cordoned)
	}
	return cause
}

// rollingHelps reports whether a rolling plan finds a node for the Pod or Machine, and fails no Job by moving a Pod twice.
func (s *summarizer) rollingHelps(stop Stop) bool {
	if s.rolling == nil {
		return false
	}

	return !slices.ContainsFunc(s.rolling.Stops, func(other Stop) bool {
		isKnown := slices.ContainsFunc(s.report.Stops, func(known Stop) bool { return known.Name == other.Name && known.Reason == other.Reason })
		staysUnplaced := other.Reason == drain.ReasonNoPlace && other.Name == stop.Name
		return staysUnplaced || other.Reason == drain.ReasonNotReplaced && !isKnown
	})
}

// cordonsSelectedNode reports whether a Pod selects another node of the plan that its preview did not consider.
func (s *summarizer) cordonsSelectedNode(place *maintenance.Place) bool {
	if place.Machine {
		return false
	}

	considered := map[string]bool{place.From: true}
	for _, stage := range place.Preview.Stages {
		for _, drop := range stage.Dropped {
			considered[drop.Node] = true
		}
	}
	selects := func(node *corev1.Node) bool {
		matches, _ := nodeaffinity.GetRequiredNodeAffinity(place.Request.Pod).Match(node) // an invalid term matches no node
		return matches
	}
	return slices.ContainsFunc(s.question.Nodes, func(c *surge.Candidate) bool { return !considered[c.Node.Name] && selects(c.Node) })
}

// placeholderNotes returns what the user should know about the placeholders of the plan.
func (s *summarizer) placeholderNotes() (notes []summary.Note) {
	for i := range s.report.Steps {
		for _, p := range s.report.Steps[i].Placeholders {
			var note summary.Note
			switch {
			case p.Denied != "":
				note = s.predictor.DeniedPlaceholderNote(p.Denied)
			case !p.Yields:
				note = summary.Note{Text: "each placeholder is deleted just before its drain; to keep it until the Pods arrive, give it a low priority", Flag: "--priority-class"}
			}
			if note.Text != "" && !slices.Contains(notes, note) {
				notes = append(notes, note)
			}
		}
	}
	return notes
}
