package audit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// This file predicts the effects of a class on scheduling that no verdict shows.

// classHints holds, as JSON, the settings of a Pod's classes that are outside the contract. It is zero
// if the Pod has no class.
type classHints struct{ tolerations, preferred, spread string }

func (l nodeLimit) hints() (hints classHints) {
	if l.fence {
		return hints
	}
	encode := func(value any) string {
		text, _ := json.Marshal(value) // plain data
		return string(text)
	}
	for _, class := range l.classes {
		scheduling := class.Scheduling()
		hints.tolerations += encode(scheduling.Tolerations)
		hints.preferred += encode(scheduling.NodeAffinity.Preferred)
		hints.spread += encode(scheduling.TopologySpread)
	}
	return hints
}

// diff names the settings that differ, or returns "".
func (h classHints) diff(other classHints) string {
	var changed []string
	if h.tolerations != other.tolerations {
		changed = append(changed, "tolerations")
	}
	if h.preferred != other.preferred {
		changed = append(changed, "preferred nodes")
	}
	if h.spread != other.spread {
		changed = append(changed, "topology spread")
	}
	return strings.Join(changed, " and ")
}

// whyNoNode explains why no Pod can be scheduled within the limit, or returns "".
func (e *Evaluator) whyNoNode(limit nodeLimit) string {
	if limit.isEmpty() || e.state.Unread("", state.Node) != nil {
		return ""
	}
	if !slices.ContainsFunc(e.nodes(), limit.has) {
		return fmt.Sprintf("there is no node in %s, so new Pods stay Pending until one is added", limit)
	}
	for _, class := range limit.classes {
		for _, spread := range class.Scheduling().TopologySpread {
			hasKey := func(node *corev1.Node) bool {
				_, labelled := node.Labels[spread.TopologyKey]
				return labelled && limit.has(node)
			}
			if !limit.fence && spread.WhenUnsatisfiable != corev1.ScheduleAnyway && !slices.ContainsFunc(e.nodes(), hasKey) {
				return fmt.Sprintf("no node in %s has the label %s that Pods must spread over, so new Pods stay Pending", limit, spread.TopologyKey)
			}
		}
	}
	return ""
}
