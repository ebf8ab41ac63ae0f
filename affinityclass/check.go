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

func (c Constraints) required() *corev1.NodeSelector {
	if c.Affinity == nil || c.Affinity.NodeAffinity == nil {
		return nil
	}
	return c.Affinity.NodeAffinity.Required
}

// Nevers describes the node affinity terms that match no node, each with its field path. The API
// server accepts such terms. Preferred terms that can leave the Pod pending come first.
func (c Constraints) Nevers() []string {
	fatal, texts := c.preferredNevers()
	for _, never := range nodeset.Nevers(c.NodeSelector, c.required()) {
		fatal = append(fatal, fmt.Sprintf("%s.nodeSelectorTerms[%d]: %s", NodeAffinityField, never.Term, never))
	}
	return append(fatal, texts...)
}

// preferredNevers describes the preferred terms that match no node. A term is fatal if
// kube-scheduler cannot parse it: scheduling then fails whenever there is more than one node to
// score. The other terms have no effect.
func (c Constraints) preferredNevers() (fatal, idle []string) {
	if c.Affinity == nil || c.Affinity.NodeAffinity == nil || len(c.Affinity.NodeAffinity.Preferred) == 0 {
		return nil, nil
	}
	terms, all := c.Affinity.NodeAffinity.Preferred, &corev1.NodeSelector{}
	for i := range terms {
		all.NodeSelectorTerms = append(all.NodeSelectorTerms, terms[i].Preference)
	}
	for _, never := range nodeset.Nevers(nil, all) {
		at := fmt.Sprintf("%s[%d].preference: ", preferredField, never.Term)
		if isUnparsable(terms[never.Term]) {
			fatal = append(fatal, at+"kube-scheduler fails at it and leaves the Pod pending, unless one node alone is left: "+never.String())
		} else {
			idle = append(idle, at+never.String())
		}
	}
	return fatal, idle
}

// isUnparsable reports whether kube-scheduler rejects the term. It parses one requirement at a
// time, because the parser is quadratic in the number of requirements.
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

// allowedNodes returns the set of nodes that the constraints allow.
func (c Constraints) allowedNodes() nodeset.Set { return nodeset.Of(c.NodeSelector, c.required()) }

// mentionsKey reports whether the required node affinity has a requirement on the label key.
func (c Constraints) mentionsKey(key string) bool {
	selector := c.required()
	return selector != nil && slices.ContainsFunc(selector.NodeSelectorTerms, func(term corev1.NodeSelectorTerm) bool {
		return slices.ContainsFunc(term.MatchExpressions, func(r corev1.NodeSelectorRequirement) bool { return r.Key == key })
	})
}

// Violation describes one way in which a Pod violates a class or a fence.
type Violation struct {
	Class string `json:"-"`
	Fence bool   `json:"-"`     // the Pod violates the tenant's fence, which its own class cannot override
	Field string `json:"field"` // path inside the Pod, such as spec.nodeSelector
	Key   string `json:"key,omitempty"`
	Want  string `json:"want,omitempty"`
	// Got is the value found, NotImplied, or empty if there is none. Seen is the same as a phrase
	// for messages.
	Got     string `json:"got"`
	Seen    string `json:"-"`
	Message string `json:"message"`
}

// Asked checks one Pod against several classes and a fence under a shared work limit. The Pod is
// untrusted input, and each subset check can cost up to nodeset.Budget.
type Asked struct {
	pod       Constraints
	allowance nodeset.Allowance
}

// maxBudgetsPerPod is the work limit for one Pod, as a multiple of nodeset.Budget. Nearly all
// checks cost about 1% of a budget.
const maxBudgetsPerPod = 4

// Ask starts a series of checks on one Pod.
func Ask(pod Constraints) Asked { return Asked{pod, nodeset.NewAllowance(maxBudgetsPerPod)} }

// Check returns the Pod's violations of the class. Use Ask and Breaks to check several classes.
func (c *Class) Check(pod Constraints) []Violation {
	asked := Ask(pod)
	return asked.Breaks(c)
}

// Breaks returns the Pod's violations of the class, or nil if every node that the Pod allows is in
// the class. There is one violation for each nodeSelector label that the Pod does not imply, sorted
// by key. One more, without a key, follows if the Pod does not imply the nodeSelectorTerms.
//
// Breaks does not allocate if the class has no terms and the Pod's nodeSelector has all its labels.
func (a *Asked) Breaks(c *Class) []Violation {
	q := classCheck{asked: a}
	var broken []Violation
	for i := range c.pairs {
		if violation, ok := q.checkLabel(&c.pairs[i]); !ok {
			violation.Class = c.name
			broken = append(broken, violation)
		}
	}
	if c.terms == nil {
		return broken
	}
	if message := q.checkTerms(c); message != "" {
		broken = append(broken, Violation{Class: c.name, Field: NodeAffinityField, Message: message})
	}
	return broken
}

// classCheck checks a Pod against one class. After one unproven result it skips the remaining
// subset checks.
type classCheck struct {
	asked    *Asked
	unproven bool
}

func (q *classCheck) subset(of nodeset.Set) nodeset.Answer {
	if q.unproven {
		return nodeset.Unproven{}
	}
	answer := q.asked.allowance.Subset(q.asked.pod.allowedNodes(), of)
	_, q.unproven = answer.(nodeset.Unproven)
	return answer
}

// checkLabel reports whether every node that the Pod allows has the label. If not, it also returns
// the violation.
func (q *classCheck) checkLabel(p *pair) (Violation, bool) {
	got, found := q.asked.pod.NodeSelector[p.key]
	if found && got == p.value {
		return Violation{}, true
	}
	v := Violation{Field: NodeSelectorField, Key: p.key, Want: p.value, Got: got, Seen: "found none"}
	switch answer := q.subset(p.nodes); {
	case answer == nodeset.Inside{}:
		return v, true
	case answer == nodeset.Unproven{}:
		v.Got, v.Seen = NotImplied, unproven
	case found:
		v.Seen = fmt.Sprintf("found %q", got)
	case q.asked.pod.mentionsKey(p.key):
		v.Got, v.Seen = NotImplied, NotImplied
	}
	v.Message = fmt.Sprintf("nodeSelector %s=%s is required, %s", p.key, p.value, v.Seen)
	return v, false
}

const unproven = "which could not be proven of so complex an affinity"

// checkTerms returns a message if the Pod may run on a node outside the class's terms, and ""
// otherwise.
func (q *classCheck) checkTerms(c *Class) string {
	switch answer := q.subset(*c.terms).(type) {
	case nodeset.Inside:
		return ""
	case nodeset.Outside:
		return fmt.Sprintf("a node with %s would be accepted by the Pod but is outside class %q", answer.Witness, c.name)
	default:
		return fmt.Sprintf("a node of class %q is required, %s", c.name, unproven)
	}
}
