package podinfo

import (
	"errors"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
)

// ErrTooMuch says that what a Pod asks of nodes is not held against them, for what that would cost.
var ErrTooMuch = errors.New("of what it asks of nodes there is too much to look at")

// Affordable is ErrTooMuch of a Pod whose node affinity takes longer to read than one term of 512
// requirements: kube-scheduler's parser takes the square of their number.
func Affordable(pod *v1.Pod) error {
	left := 512 * 512
	take := func(term v1.NodeSelectorTerm) { left -= len(term.MatchExpressions) * len(term.MatchExpressions) }
	required, preferred := nodeTerms(pod)
	for _, term := range required {
		take(term)
	}
	for _, term := range preferred {
		take(term.Preference)
	}
	if left < 0 {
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

// countSteps finds what the node affinity costs at each node. The faults of terms that cannot be
// read are gathered anew at each.
func (r *PodInfo) countSteps() {
	required, preferred := nodeTerms(r.Pod)
	r.requireSteps = len(r.AffinityText) / 16
	if _, err := nodeaffinity.NewNodeSelector(&v1.NodeSelector{NodeSelectorTerms: required}); err != nil {
		r.requireSteps = 4 * len(r.AffinityText)
	}
	for _, term := range preferred {
		r.preferSteps += 1 + len(term.Preference.MatchExpressions) + len(term.Preference.MatchFields)
	}
}

// nodeSteps is what one node costs, by what the Pod says of nodes: stages, and texts
// that are written where they drop the node.
const nodeSteps = 8

// DropSteps is what it costs more to word why a node is dropped, as most are apart.
const DropSteps = 40

// FilterSteps is what it costs to filter one node. Each resource that a node is short of is kept
// with its reason, so those beyond the usual few count for their memory.
func (r *PodInfo) FilterSteps() int {
	resources := 2*len(r.Requests) + 14*max(0, len(r.Requests)-2*FixedResources)
	return nodeSteps + len(r.NodeSelector) + r.requireSteps + len(r.Tolerations) + resources + 4*len(r.Ports)
}

// ScoreSteps is what it costs to score one node.
func (r *PodInfo) ScoreSteps() int {
	return nodeSteps + len(r.Preferred) + len(r.Spread) + len(r.Tolerations) + r.preferSteps
}

// MatchSteps is what it costs to ask a term about one set of labels or one namespace.
func (t *Term) MatchSteps() int {
	steps := 1 + len(t.Namespaces)/4
	steps += selectorSteps(t.Selector)
	if t.NamespaceSelector != nil {
		steps += selectorSteps(t.NamespaceSelector)
	}
	return steps
}

func selectorSteps(selector labels.Selector) (steps int) {
	all, _ := selector.Requirements()
	for i := range all {
		steps += 1 + len(all[i].ValuesUnsorted())/8
	}
	return steps
}

// TextSteps is what it costs to write a term where it drops a node.
func (t *Term) TextSteps() int { return 1 + len(t.Text)/64 }
