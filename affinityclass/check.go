package affinityclass

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

// This file checks that a Pod can run only on the nodes of an AffinityClass, or of the classes that
// its tenant may use (the allowed nodes), and describes each violation.
//
// NewChecker wraps a Pod in a Checker, whose methods are the checks: Violations for a class, Leaves for the allowed nodes
// (allowed_nodes.go), and ReachesReserved for an exclusive class (exclusive.go). The first two share the Pod's work
// limit. ReachesReserved has a limit for each class, so that one more reservation cannot fail the check of another.
// A check that reaches its limit is unproven, and counts as a violation.

// Violation describes one way in which a Pod violates a class, or can leave the allowed nodes.
type Violation struct {
	Class          string `json:"-"`
	OutsideAllowed bool   `json:"-"`     // the Pod violates the tenant's allowed nodes, which its own class cannot override
	Field          string `json:"field"` // path inside the Pod, such as spec.nodeSelector
	Key            string `json:"key,omitempty"`
	Want           string `json:"want,omitempty"`
	// Got is the value found, NotImplied, or empty if there is none. Seen is the same as a phrase
	// for messages.
	Got     string `json:"got"`
	Seen    string `json:"-"`
	Message string `json:"message"`
}

// Checker holds a Pod that is being checked against several classes and the allowed nodes. The checks share one work
// limit, because the Pod is untrusted input and each subset check can cost up to nodeset.Budget.
type Checker struct {
	pod        Constraints
	allowance  nodeset.Allowance
	isDisjoint func(nodeset.Set) bool // holds the parsed Pod; nil until Avoids needs it
	conflicts  func(nodeset.Set) bool // the same for ConflictsWith
}

// maxBudgetsPerPod is the work limit for one Pod, as a multiple of nodeset.Budget. Nearly all
// checks cost about 1% of a budget.
const maxBudgetsPerPod = 4

// NewChecker starts a series of checks on one Pod.
func NewChecker(pod Constraints) Checker {
	return Checker{pod: pod, allowance: nodeset.NewAllowance(maxBudgetsPerPod)}
}

// Check returns the Pod's violations of the class. Use NewChecker and Violations to check several classes.
func (c *Class) Check(pod Constraints) []Violation {
	asked := NewChecker(pod)
	return asked.Violations(c)
}

// Violations returns the Pod's violations of the class, or nil if every node that the Pod allows is in
// the class. There is one violation for each nodeSelector label that the Pod does not imply, sorted
// by key. One more, without a key, follows if the Pod does not imply the nodeSelectorTerms.
//
// Violations does not allocate if the class has no terms and the Pod's nodeSelector has all its labels.
func (a *Checker) Violations(c *Class) []Violation {
	check := classCheck{asked: a}

	var violations []Violation
	for i := range c.pairs {
		if violation, ok := check.checkLabel(&c.pairs[i]); !ok {
			violation.Class = c.name
			violations = append(violations, violation)
		}
	}

	if !c.HasTerms() {
		return violations
	}
	if message, ok := check.checkTerms(c); !ok {
		violations = append(violations, Violation{Class: c.name, Field: NodeAffinityField, Message: message})
	}
	return violations
}

// classCheck checks a Pod against one class. After one unproven result it skips the remaining
// subset checks.
type classCheck struct {
	asked    *Checker
	unproven bool
}

// subset checks whether every node that the Pod allows is in outer.
func (q *classCheck) subset(outer nodeset.Set) nodeset.Answer {
	if q.unproven {
		return nodeset.Unproven{}
	}

	answer := q.asked.allowance.Subset(q.asked.pod.allowedNodes(), outer)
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

	// The nodeSelector lacks the label, but the node affinity may still imply it.
	answer := q.subset(p.nodes)
	if answer == (nodeset.Inside{}) {
		return Violation{}, true
	}

	v := Violation{Field: NodeSelectorField, Key: p.key, Want: p.value, Got: got, Seen: "found none"}
	switch {
	case answer == nodeset.Unproven{}:
		v.Got = NotImplied
		v.Seen = unprovenText
	case found:
		v.Seen = fmt.Sprintf("found %q", got)
	case q.asked.pod.mentionsKey(p.key):
		v.Got = NotImplied
		v.Seen = NotImplied
	}
	v.Message = fmt.Sprintf("nodeSelector %s=%s is required, %s", p.key, p.value, v.Seen)
	return v, false
}

// unprovenText ends the message of a violation when the proof reached its work limit.
const unprovenText = "but the node affinity is too complex to verify"

// checkTerms reports whether every node that the Pod allows matches the class's terms. If not, it also
// returns the message of the violation.
func (q *classCheck) checkTerms(c *Class) (message string, ok bool) {
	switch answer := q.subset(*c.terms).(type) {
	case nodeset.Inside:
		return "", true
	case nodeset.Outside:
		return fmt.Sprintf("a node with %s would be accepted by the Pod but is outside class %q", answer.Witness, c.name), false
	default:
		return fmt.Sprintf("a node of class %q is required, %s", c.name, unprovenText), false
	}
}
