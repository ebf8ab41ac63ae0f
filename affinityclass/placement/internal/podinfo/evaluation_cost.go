package podinfo

import (
	"errors"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
)

// This file estimates the cost of evaluating a Pod against nodes, so that an expensive Pod cannot
// use unlimited CPU time. The cost is counted in abstract units called steps.

// ErrTooMuch is returned for a Pod that is too expensive to evaluate.
var ErrTooMuch = errors.New("the Pod's scheduling constraints are too large to evaluate")

// CheckAffinitySize returns ErrTooMuch if the Pod's node affinity takes longer to parse than one
// term with 512 requirements. kube-scheduler's parser is quadratic in the requirements of a term.
func CheckAffinitySize(pod *v1.Pod) error {
	const maxCost = 512 * 512
	parseCost := func(term v1.NodeSelectorTerm) int { return len(term.MatchExpressions) * len(term.MatchExpressions) }

	cost := 0
	required, preferred := nodeTerms(pod)
	for _, term := range required {
		cost += parseCost(term)
	}
	for _, term := range preferred {
		cost += parseCost(term.Preference)
	}

	if cost > maxCost {
		return ErrTooMuch
	}
	return nil
}

func nodeTerms(pod *v1.Pod) (required []v1.NodeSelectorTerm, preferred []v1.PreferredSchedulingTerm) {
	if pod.Spec.Affinity == nil || pod.Spec.Affinity.NodeAffinity == nil {
		return nil, nil
	}
	a := pod.Spec.Affinity.NodeAffinity
	if a.RequiredDuringSchedulingIgnoredDuringExecution != nil {
		required = a.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms
	}
	return required, a.PreferredDuringSchedulingIgnoredDuringExecution
}

// countSteps computes the per-node cost of the node affinity. Invalid terms cost more, because the
// matcher collects their errors again for each node.
func (r *PodInfo) countSteps() {
	required, preferred := nodeTerms(r.Pod)

	// The length of the formatted terms estimates their size.
	const validBytesPerStep, stepsPerInvalidByte = 16, 4
	_, err := nodeaffinity.NewNodeSelector(&v1.NodeSelector{NodeSelectorTerms: required})
	if err == nil {
		r.requireSteps = len(r.AffinityText) / validBytesPerStep
	} else {
		r.requireSteps = stepsPerInvalidByte * len(r.AffinityText)
	}

	for _, term := range preferred {
		r.preferSteps += 1 + len(term.Preference.MatchExpressions) + len(term.Preference.MatchFields)
	}
}

// nodeSteps is the base cost of filtering or scoring one node.
const nodeSteps = 8

// DropSteps is the additional cost of building the reason for a dropped node.
const DropSteps = 40

// FilterSteps returns the cost of filtering one node. A reason stores every insufficient resource,
// so an unusual number of requests is also charged for its memory.
func (r *PodInfo) FilterSteps() int {
	const usualRequests = 2 * FixedResources
	const stepsPerRequest, stepsPerExtraRequest, stepsPerPort = 2, 14, 4

	extraRequests := max(0, len(r.Requests)-usualRequests)
	resources := stepsPerRequest*len(r.Requests) + stepsPerExtraRequest*extraRequests
	return nodeSteps + len(r.NodeSelector) + r.requireSteps + len(r.Tolerations) + resources + stepsPerPort*len(r.Ports)
}

// ScoreSteps returns the cost of scoring one node.
func (r *PodInfo) ScoreSteps() int {
	return nodeSteps + len(r.Preferred) + len(r.Spread) + len(r.Tolerations) + r.preferSteps
}

// MatchSteps returns the cost of matching the term against one label set or namespace.
func (t *Term) MatchSteps() int {
	const namespacesPerStep = 4
	steps := 1 + len(t.Namespaces)/namespacesPerStep
	steps += selectorSteps(t.Selector)
	if t.NamespaceSelector != nil {
		steps += selectorSteps(t.NamespaceSelector)
	}
	return steps
}

func selectorSteps(selector labels.Selector) (steps int) {
	const valuesPerStep = 8
	all, _ := selector.Requirements() // a selector that matches nothing has none
	for i := range all {
		steps += 1 + len(all[i].ValuesUnsorted())/valuesPerStep
	}
	return steps
}

// TextSteps returns the cost of including the term's text in a reason.
func (t *Term) TextSteps() int {
	const bytesPerStep = 64
	return 1 + len(t.Text)/bytesPerStep
}
