package affinityclass

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

// This file handles Pods that are tied to a node by its name.

// PinnedNodes returns the nodes to which a new Pod is limited by name, or nil if it is not. The
// name is in spec.nodeName, or in a metadata.name requirement of every required node affinity term,
// as the DaemonSet controller writes it. Clear spec.nodeName first if the scheduler has set it.
func PinnedNodes(spec *corev1.PodSpec) []string {
	if spec.NodeName != "" {
		return []string{spec.NodeName}
	}
	required := nodeAffinityOf(spec).RequiredDuringSchedulingIgnoredDuringExecution
	if required == nil {
		return nil
	}

	var names []string
	for _, term := range required.NodeSelectorTerms {
		if nodeset.IsEmptyTerm(term) {
			continue // it matches no node
		}
		i := slices.IndexFunc(term.MatchFields, namesOneNode)
		if i < 0 {
			return nil // terms are ORed, so one without a name lets the Pod run on other nodes
		}
		names = append(names, term.MatchFields[i].Values[0])
	}

	slices.Sort(names)
	return slices.Compact(names)
}

func namesOneNode(r corev1.NodeSelectorRequirement) bool {
	return r.Key == metav1.ObjectNameField && r.Operator == corev1.NodeSelectorOpIn && len(r.Values) == 1
}

// ExcludeForNode returns a class of one term that contains the given node and no node of the classes. Injecting it
// into a Pod that is pinned to the node proves by labels that the Pod avoids them. The result is nil if the node is in
// one of the classes, or if there are none.
func ExcludeForNode(node *corev1.Node, classes ...*Class) *Class {
	if len(classes) == 0 {
		return nil
	}

	// A node is outside a class if it fails every term. So take one requirement that this node fails from each term,
	// and AND their opposites. For the terms "pool=gpu" or "zone=a", that gives "pool!=gpu and zone!=a".
	// These terms include the labels of the class's nodeSelector.
	var outside corev1.NodeSelectorTerm
	for _, class := range classes {
		for _, term := range class.scheduling.NodeAffinity.Required.NodeSelectorTerms {
			if nodeset.IsEmptyTerm(term) {
				continue
			}
			opposite, ok := negateUnmet(term, node)
			if !ok {
				return nil
			}
			for _, r := range opposite.MatchExpressions {
				outside.MatchExpressions = mergeRequirement(outside.MatchExpressions, r)
			}
			outside.MatchFields = appendMissing(outside.MatchFields, opposite.MatchFields)
		}
	}
	return classOfTerms(classes[0].name, selectorOf(outside))
}

// mergeRequirement adds r to a list that has at most one NotIn for each key. It may modify the list.
func mergeRequirement(list []corev1.NodeSelectorRequirement, r corev1.NodeSelectorRequirement) []corev1.NodeSelectorRequirement {
	i := slices.IndexFunc(list, func(have corev1.NodeSelectorRequirement) bool {
		return have.Key == r.Key && have.Operator == r.Operator
	})
	if i < 0 || r.Operator != corev1.NodeSelectorOpNotIn {
		r.Values = slices.Clone(r.Values) // they belong to a class
		return appendMissing(list, []corev1.NodeSelectorRequirement{r})
	}

	for _, value := range r.Values {
		if !slices.Contains(list[i].Values, value) {
			list[i].Values = append(list[i].Values, value)
		}
	}
	return list
}

// AsNodeAffinity returns a class with the nodes of c, whose injection adds only required node affinity.
func (c *Class) AsNodeAffinity() *Class {
	return classOfTerms(c.name, c.scheduling.NodeAffinity.Required)
}

// classOfTerms returns a class that consists only of the selector's terms.
func classOfTerms(name string, selector *corev1.NodeSelector) *Class {
	nodes := nodeset.Of(nil, selector).Compile()
	return &Class{
		name:       name,
		selector:   selector,
		matcher:    nodeaffinity.NewLazyErrorNodeSelector(selector),
		terms:      &nodes,
		nodes:      nodes,
		scheduling: Scheduling{NodeAffinity: NodeAffinity{Required: selector}},
	}
}

// negateUnmet finds a requirement of the term that the node does not meet, and returns a term with
// its opposite. It returns false if the node meets every requirement.
func negateUnmet(term corev1.NodeSelectorTerm, node *corev1.Node) (corev1.NodeSelectorTerm, bool) {
	meets := func(part corev1.NodeSelectorTerm) bool {
		matches, _ := nodeaffinity.NewLazyErrorNodeSelector(selectorOf(part)).Match(node) // an invalid requirement matches nothing
		return matches
	}

	for one := range slices.Chunk(term.MatchExpressions, 1) {
		if !meets(corev1.NodeSelectorTerm{MatchExpressions: one}) {
			return corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{negate(one[0], node)}}, true
		}
	}
	for one := range slices.Chunk(term.MatchFields, 1) {
		if !meets(corev1.NodeSelectorTerm{MatchFields: one}) {
			return corev1.NodeSelectorTerm{MatchFields: []corev1.NodeSelectorRequirement{negate(one[0], node)}}, true
		}
	}
	return corev1.NodeSelectorTerm{}, false
}

// negate returns a requirement that the node meets and that no node meets together with r. The node must
// fail r. Gt and Lt have no opposite, so for them the result requires the node's own value of the label.
func negate(r corev1.NodeSelectorRequirement, node *corev1.Node) corev1.NodeSelectorRequirement {
	switch r.Operator {
	case corev1.NodeSelectorOpIn:
		r.Operator = corev1.NodeSelectorOpNotIn
	case corev1.NodeSelectorOpNotIn:
		r.Operator = corev1.NodeSelectorOpIn
	case corev1.NodeSelectorOpExists:
		r.Operator = corev1.NodeSelectorOpDoesNotExist
	case corev1.NodeSelectorOpDoesNotExist:
		r.Operator = corev1.NodeSelectorOpExists
	default: // Gt or Lt
		if value, ok := node.Labels[r.Key]; ok {
			return corev1.NodeSelectorRequirement{Key: r.Key, Operator: corev1.NodeSelectorOpIn, Values: []string{value}}
		}
		return corev1.NodeSelectorRequirement{Key: r.Key, Operator: corev1.NodeSelectorOpDoesNotExist}
	}
	return r
}
