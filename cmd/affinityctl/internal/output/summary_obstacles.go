package output

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Obstacle is a reason why some nodes reject a Pod or Machine.
type Obstacle struct {
	Stage string // the filter of the scheduler model
	// Rule is the same for all Pods that fail in this way, and Text adds this Pod's quantities.
	Rule, Text string
	Nodes      int // 0 if the number is unknown, or differs between the Pods of a Cause
}

func (o Obstacle) String() string {
	if o.Nodes == 0 {
		return o.Text
	}
	return fmt.Sprintf("%d node(s): %s", o.Nodes, o.Text)
}

// Obstacles returns why the nodes reject a Pod. The last filter comes first, because the nodes that passed all the
// others are those that the Pod was meant for.
func Obstacles(p *placement.Preview) (all []Obstacle) {
	counted := map[string]bool{} // with Options.Explain, a node is in every stage that it fails
	for _, stage := range p.Stages {
		var reasons []*placement.Reason
		for _, drop := range stage.Dropped {
			if !counted[drop.Node] {
				counted[drop.Node] = true
				reasons = append(reasons, drop.Reason)
			}
		}
		all = append(groupReasons(stage.Name, reasons), all...)
	}
	return all
}

// groupReasons counts the nodes that one filter rejects for each reason. All shortages of a resource are one reason.
func groupReasons(stage string, reasons []*placement.Reason) (found []Obstacle) {
	positions := map[string]int{} // in found, by rule
	mostFree := map[string]int64{}
	for _, reason := range reasons {
		rule := reason.Rule
		isShortage := rule == "" && len(reason.Short) > 0
		if isShortage {
			rule = "not enough free " + reason.Short[0].Resource
		}

		at, isKnown := positions[rule]
		if !isKnown {
			at = len(found)
			positions[rule] = at
			found = append(found, Obstacle{Stage: stage, Rule: rule, Text: reason.Summary()})
		}
		found[at].Nodes++

		if isShortage {
			short := reason.Short[0]
			free := max(short.Have, 0)
			if isKnown && free != mostFree[rule] {
				free = max(free, mostFree[rule])
				found[at].Text = fmt.Sprintf("%s requests %s, at most %s free", short.Resource, quantity(short.Resource, short.Need), quantity(short.Resource, free))
			}
			mostFree[rule] = free
		}
	}

	slices.SortFunc(found, func(a, b Obstacle) int { return cmp.Or(b.Nodes-a.Nodes, cmp.Compare(a.Rule, b.Rule)) })
	return found
}

func quantity(resource string, amount int64) string {
	return new(placement.Quantity(corev1.ResourceName(resource), amount)).String()
}

// commonObstacles returns the obstacles of a that b has too, without the numbers in which they differ.
func commonObstacles(a, b []Obstacle) (common []Obstacle) {
	for _, o := range a {
		at := slices.IndexFunc(b, func(other Obstacle) bool { return other.Rule == o.Rule })
		if at < 0 {
			continue
		}
		if b[at].Text != o.Text {
			o.Text = o.Rule
		}
		if b[at].Nodes != o.Nodes {
			o.Nodes = 0
		}
		common = append(common, o)
	}
	return common
}
