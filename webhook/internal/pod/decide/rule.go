package decide

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// Rule identifies the way in which a Pod violates the policy.
//
// A violation denies the Pod in deny and standard mode, unless an exemption covers it. Code that is more lenient names
// the rules to which it applies, so a new rule is enforced by default.
type Rule string

// The rules, with the file that has each.
const (
	OutsideClass     Rule = "outside class"     // class.go: it could run outside one of its classes
	OutsideAllowed   Rule = "outside allowed"   // allowed_classes.go: it could run outside the allowed classes
	UnlistedClass    Rule = "unlisted class"    // allowed_classes.go: it names a class that the list of allowed classes lacks
	MirrorAnnotation Rule = "mirror annotation" // allowed_classes.go: it claims to be a mirror Pod
	ReservedClass    Rule = "reserved class"    // reserved.go: it names an exclusive class that it is not granted
	ReservedTaint    Rule = "reserved taint"    // reserved.go: its tolerations could take it to reserved nodes
	WrongNode        Rule = "wrong node"        // pinned.go: it is pinned to a node that it may not use
)

// ruleReasons has the reason of a denial whose first violation is of the rule. A test fails if a rule has no row.
// WrongNode has none, because wrongNode.finding chooses its reason.
var ruleReasons = map[Rule]verdict.Reason{
	OutsideClass:     verdict.ContractBroken,
	OutsideAllowed:   verdict.FenceBroken,
	UnlistedClass:    verdict.FenceBroken,
	MirrorAnnotation: verdict.FenceBroken,
	ReservedClass:    verdict.ClassReserved,
	ReservedTaint:    verdict.ClassReserved,
}

// Violation is one violation of a rule.
type Violation struct {
	Rule Rule
	// Class is the class that the violation concerns, if there is one.
	Class string
	// Proof is the failed proof of OutsideClass, OutsideAllowed or ReservedTaint.
	Proof affinityclass.Violation
}

// violatesOnly reports whether all violations are of one rule.
func violatesOnly(rule Rule, violations []Violation) bool {
	return !slices.ContainsFunc(violations, func(v Violation) bool { return v.Rule != rule })
}
