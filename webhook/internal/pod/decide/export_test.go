package decide

import "github.com/cozystack/affinityclass/webhook/internal/pod/gather"

// RuleReasons is ruleReasons.
var RuleReasons = ruleReasons

// PodWithViolation is Pod, if findViolations also applied a rule that the Pod violates.
func PodWithViolation(d *gather.Description, rule Rule) Decision {
	violations, class := findViolations(d)
	return decideOn(d, findingFor(d, append(violations, Violation{Rule: rule}), class))
}
