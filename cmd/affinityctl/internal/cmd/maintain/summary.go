package maintain

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file reports whether a plan can go ahead, and groups what blocks it by cause.

// summarizer holds what explains a plan.
type summarizer struct {
	report    *Report
	question  *maintenance.Question
	predictor *disruption.Predictor
	isRolling bool    // the user has set --rolling
	rolling   *Report // the same plan with --rolling; nil unless that places more Pods
}

// summarize returns the headline and the causes. unread describes the missing input that could block the plan.
func (s *summarizer) summarize(unread []string) output.Summary {
	r := s.report
	var causes []output.Cause
	for _, stop := range r.Stops {
		causes = append(causes, s.explain(stop))
	}
	if len(r.Stops) == 0 { // the doubts of a blocked plan may change with its fix
		causes = append(s.preemptionCauses(), doubtCauses(r.Steps)...)
	}
	causes = disruption.GroupCauses(append(causes, disruption.UnreadCauses(unread)...))

	subject := "The maintenance of " + output.Plural(len(s.question.Nodes), "node")
	var headline string
	switch {
	case r.Works:
		headline = fmt.Sprintf("%s can go ahead, %d at a time.", subject, r.Parallel)
	case len(r.Stops) == 0:
		headline = disruption.Headline(subject+" is uncertain: ", causes)
	case s.rolling != nil && len(s.rolling.Stops) == 0:
		headline = disruption.Headline(subject+" is blocked only because it cordons them all at once: ", causes)
	default:
		headline = disruption.Headline(subject+" is blocked: ", causes)
	}
	return output.Summary{Headline: headline, Causes: causes}
}

// preemptionCauses describes the Pods that fit only by preempting others.
func (s *summarizer) preemptionCauses() []output.Cause {
	previews := map[string]*placement.Preview{}
	for i := range s.report.plan.Steps {
		for _, place := range s.report.plan.Steps[i].Places {
			if len(place.Preview.Victims) > 0 {
				previews[place.Object.String()] = place.Preview
			}
		}
	}

	causes := disruption.PreemptionCauses(previews)
	if s.rolling != nil && len(s.rolling.Stops) == 0 && s.rolling.plan.Cost.Preempts == 0 {
		for i := range causes {
			causes[i].Option, causes[i].Fixes = rollingOption, nil
		}
	}
	return causes
}

var rollingOption = output.Note{Text: "let the waiting nodes take Pods", Flag: "--rolling"}

// doubtCauses returns a cause for each other move that is not certain to succeed.
func doubtCauses(steps []Step) (causes []output.Cause) {
	add := func(kind string, moves []Move) {
		for _, move := range moves {
			if move.Verdict != disruption.VerdictPlaced && len(move.Preempts) == 0 {
				causes = append(causes, disruption.MayNotFitCause(kind, move.Name, move.doubt))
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
func (s *summarizer) explain(stop Stop) output.Cause {
	cause := stop.cause
	if stop.Reason != disruption.ReasonNoPlace {
		return cause
	}

	// The nodes that the plan cordons pass the node selector, so they precede the obstacles of the nodes that do not.
	afterSelected := slices.IndexFunc(cause.Obstacles, func(o output.Obstacle) bool {
		return o.Stage == placement.StageNodeSelector || o.Stage == placement.StageUnschedulable
	})
	if afterSelected < 0 {
		afterSelected = len(cause.Obstacles)
	}
	insert := func(at int, text string) {
		cause.Obstacles = slices.Insert(slices.Clone(cause.Obstacles), at, output.Obstacle{Stage: "the plan", Rule: text, Text: text})
	}

	const cordoned = "other nodes that suit it are cordoned for this maintenance"
	taint := findStayingTaint(s.question, stop.place)
	closed := s.closedNodes(stop.place)
	switch {
	case taint != nil:
		insert(0, "the taint "+taint.ToString()+" is not tolerated, and stays after the maintenance")
		cause.Obstacles = append(cause.Obstacles[:1], slices.DeleteFunc(cause.Obstacles[1:], func(o output.Obstacle) bool { return o.Stage == placement.StageTaints })...)
		cause.Option = output.Note{Text: "tolerate the taint; only if your maintenance removes it, name it", Flag: "--maintenance-taint", Value: taint.Key}
		cause.Fixes = nil
	case s.rollingHelps(stop):
		insert(0, cordoned)
		cause.Option, cause.Fixes = rollingOption, nil
	case slices.ContainsFunc(closed, func(node *corev1.Node) bool { return !s.couldStayOpen(node, stop.place) }):
		insert(afterSelected, cordoned)
	case len(closed) > 0:
		insert(afterSelected, s.explainWaitingNodes(closed, stop.place))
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
		staysUnplaced := other.Reason == disruption.ReasonNoPlace && other.Name == stop.Name
		return staysUnplaced || other.Reason == disruption.ReasonNotReplaced && !isKnown
	})
}

// couldStayOpen reports whether a rolling plan could have let a node take a Pod. The planner cordons such a node only if
// leaving it open does not help.
func (s *summarizer) couldStayOpen(node *corev1.Node, place *maintenance.Place) bool {
	isDrainedTogether := slices.ContainsFunc(s.report.Steps, func(step Step) bool {
		return slices.Contains(step.Nodes, place.From) && slices.Contains(step.Nodes, node.Name)
	})
	return s.isRolling && !isDrainedTogether && !node.Spec.Unschedulable
}

// explainWaitingNodes says why it would not help a Pod to leave nodes of a rolling plan open.
func (s *summarizer) explainWaitingNodes(nodes []*corev1.Node, place *maintenance.Place) string {
	drained := s.question.Snapshot.Drain(place.From, []types.NamespacedName{place.Object})
	drained.Scheduler = s.question.Scheduler
	options := placement.Options{Nodes: output.MapSlice(nodes, (*corev1.Node).GetName)}
	preview := drained.Rank([]*placement.Request{place.Request}, options)[0]
	if obstacles := output.Obstacles(preview); preview.Assumed() == "" && len(obstacles) > 0 {
		return "the other nodes of this maintenance cannot take it either: " + obstacles[0].Text
	}
	return "the other nodes of this maintenance cannot take all evicted Pods either"
}

// closedNodes returns the other nodes of the plan that a Pod selects, and that its preview did not consider.
func (s *summarizer) closedNodes(place *maintenance.Place) (closed []*corev1.Node) {
	if place.Machine {
		return nil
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
	for _, c := range s.question.Nodes {
		if !considered[c.Node.Name] && selects(c.Node) {
			closed = append(closed, c.Node)
		}
	}
	return closed
}

// placeholderNotes returns what the user should know about the placeholders of the plan.
func (s *summarizer) placeholderNotes() (notes []output.Note) {
	for i := range s.report.Steps {
		for _, p := range s.report.Steps[i].Placeholders {
			var note output.Note
			switch {
			case p.Denied != "":
				note = s.predictor.DeniedPlaceholderNote(p.Denied)
			case !p.Yields:
				note = output.Note{Text: "each placeholder is deleted just before its drain; to keep it until the Pods arrive, give it a low priority", Flag: "--priority-class"}
			}
			if note.Text != "" && !slices.Contains(notes, note) {
				notes = append(notes, note)
			}
		}
	}
	return notes
}
