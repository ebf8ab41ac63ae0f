package affinityclass

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

// Constraints holds the fields of a PodSpec that restrict the Pod's nodes. Its JSON is a subset of
// a PodSpec's, so callers can decode only these fields.
type Constraints struct {
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`
	Affinity     *Affinity         `json:"affinity,omitempty"`
}

// Affinity mirrors a Pod's affinity. Classes check only NodeAffinity. The Pod affinity fields are
// for other callers, such as the binary affinity checks.
type Affinity struct {
	NodeAffinity    *NodeAffinity           `json:"nodeAffinity,omitempty"`
	PodAffinity     *corev1.PodAffinity     `json:"podAffinity,omitempty"`
	PodAntiAffinity *corev1.PodAntiAffinity `json:"podAntiAffinity,omitempty"`
}

// ToPods returns the Pod affinity and anti-affinity, or nil if a is nil.
func (a *Affinity) ToPods() *corev1.Affinity {
	if a == nil {
		return nil
	}
	return &corev1.Affinity{PodAffinity: a.PodAffinity, PodAntiAffinity: a.PodAntiAffinity}
}

// NodeAffinity mirrors a Pod's node affinity. Only Required counts towards a class. Preferred is
// read to find terms that kube-scheduler cannot parse.
type NodeAffinity struct {
	Required  *corev1.NodeSelector             `json:"requiredDuringSchedulingIgnoredDuringExecution,omitempty"`
	Preferred []corev1.PreferredSchedulingTerm `json:"preferredDuringSchedulingIgnoredDuringExecution,omitempty"`
}

// The Pod fields that can satisfy a class.
const (
	NodeSelectorField = "spec.nodeSelector"
	NodeAffinityField = "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution"

	preferredField = "spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution"
)

// NotImplied is the Got value of a Violation when the Pod's node affinity mentions the label key
// but still allows nodes without the required value.
const NotImplied = "not implied by affinity"

// RequiredNodeAffinity returns the required node affinity, or nil.
func (c Constraints) RequiredNodeAffinity() *corev1.NodeSelector {
	if c.Affinity == nil || c.Affinity.NodeAffinity == nil {
		return nil
	}
	return c.Affinity.NodeAffinity.Required
}

// UnsatisfiableTerms describes the node affinity terms that match no node, each with its field path. The API
// server accepts such terms. The order is by severity: preferred terms that can leave the Pod pending,
// then required terms, then preferred terms that have no effect.
func (c Constraints) UnsatisfiableTerms() []string {
	fatal, harmless := c.preferredNevers()

	texts := fatal
	for _, never := range nodeset.UnsatisfiableTerms(c.NodeSelector, c.RequiredNodeAffinity()) {
		if hasUnknownRequirement(c.RequiredNodeAffinity().NodeSelectorTerms[never.Term]) {
			never = nodeset.UnsatisfiableTerm{Term: never.Term, Why: unknownTermText}
		}
		texts = append(texts, fmt.Sprintf("%s.nodeSelectorTerms[%d]: %s", NodeAffinityField, never.Term, never))
	}
	return append(texts, harmless...)
}

const unknownTermText = "it has an unknown operator or field, so it matches no node unless a newer Kubernetes supports it"

// preferredNevers describes the preferred terms that match no node. A term is fatal if
// kube-scheduler cannot parse it: scheduling then fails whenever there is more than one node to
// score. The other terms have no effect.
func (c Constraints) preferredNevers() (fatal, harmless []string) {
	if c.Affinity == nil || c.Affinity.NodeAffinity == nil || len(c.Affinity.NodeAffinity.Preferred) == 0 {
		return nil, nil
	}

	terms := c.Affinity.NodeAffinity.Preferred
	all := &corev1.NodeSelector{}
	for i := range terms {
		all.NodeSelectorTerms = append(all.NodeSelectorTerms, terms[i].Preference)
	}

	// Only required terms are combined with the nodeSelector, so none is passed here.
	for _, never := range nodeset.UnsatisfiableTerms(nil, all) {
		at := fmt.Sprintf("%s[%d].preference: ", preferredField, never.Term)
		switch {
		case hasUnknownRequirement(terms[never.Term].Preference):
			harmless = append(harmless, at+unknownTermText)
		case isUnparsable(terms[never.Term]):
			fatal = append(fatal, at+"kube-scheduler cannot parse this term and leaves the Pod pending unless only one node is feasible: "+never.String())
		default:
			harmless = append(harmless, at+never.String())
		}
	}
	return fatal, harmless
}

// isUnparsable reports whether kube-scheduler rejects the term. It parses the MatchExpressions one at
// a time, because the parser is quadratic in their number.
func isUnparsable(term corev1.PreferredSchedulingTerm) bool {
	fails := func(part corev1.NodeSelectorTerm) bool {
		_, err := nodeaffinity.NewPreferredSchedulingTerms([]corev1.PreferredSchedulingTerm{{Weight: term.Weight, Preference: part}})
		return err != nil
	}

	for one := range slices.Chunk(term.Preference.MatchExpressions, 1) {
		if fails(corev1.NodeSelectorTerm{MatchExpressions: one}) {
			return true
		}
	}
	return fails(corev1.NodeSelectorTerm{MatchFields: term.Preference.MatchFields})
}

// allowedNodes returns the set of nodes that the constraints may allow.
func (c Constraints) allowedNodes() nodeset.Set {
	return nodeset.Of(c.NodeSelector, withoutUnknown(c.RequiredNodeAffinity()))
}

// mentionsKey reports whether the required node affinity has a requirement on the label key.
func (c Constraints) mentionsKey(key string) bool {
	selector := c.RequiredNodeAffinity()
	if selector == nil {
		return false
	}

	for _, term := range selector.NodeSelectorTerms {
		if slices.ContainsFunc(term.MatchExpressions, func(r corev1.NodeSelectorRequirement) bool { return r.Key == key }) {
			return true
		}
	}
	return false
}

// ConstraintsOf returns the node constraints of a PodSpec. They share memory with it.
func ConstraintsOf(spec *corev1.PodSpec) Constraints {
	c := Constraints{NodeSelector: spec.NodeSelector}
	if spec.Affinity == nil {
		return c
	}

	c.Affinity = &Affinity{PodAffinity: spec.Affinity.PodAffinity, PodAntiAffinity: spec.Affinity.PodAntiAffinity}
	if node := spec.Affinity.NodeAffinity; node != nil {
		c.Affinity.NodeAffinity = &NodeAffinity{
			Required:  node.RequiredDuringSchedulingIgnoredDuringExecution,
			Preferred: node.PreferredDuringSchedulingIgnoredDuringExecution,
		}
	}
	return c
}

// PodSpec returns a PodSpec that has only these constraints. It shares memory with them.
func (c Constraints) PodSpec() corev1.PodSpec {
	spec := corev1.PodSpec{NodeSelector: c.NodeSelector, Affinity: c.Affinity.ToPods()}
	if c.Affinity != nil && c.Affinity.NodeAffinity != nil {
		node := c.Affinity.NodeAffinity
		spec.Affinity.NodeAffinity = &corev1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution:  node.Required,
			PreferredDuringSchedulingIgnoredDuringExecution: node.Preferred,
		}
	}
	return spec
}
