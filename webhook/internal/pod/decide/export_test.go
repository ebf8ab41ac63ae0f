package decide

import "github.com/cozystack/affinityclass/webhook/internal/pod/gather"

// RuleReasons exports the table for TestRule_EachHasReason.
var RuleReasons = ruleReasons

// PodWithViolation decides like Pod, but adds a violation of the given rule.
func PodWithViolation(d *gather.Description, rule Rule) Decision {
	violations, class := findViolations(d)
	return decideOn(d, findingFor(d, append(violations, Violation{Rule: rule}), class))
}
