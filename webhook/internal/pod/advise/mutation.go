package advise

import (
	"fmt"

	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/internal/pod/inject"
)

// LabelWarnings returns a warning for each derived label that a Pod keeps although it is wrong.
func LabelWarnings(wrong []inject.WrongLabel) (warnings []string) {
	const kept = "the label is kept because the controller may select on it, and it does not affect placement"
	for _, label := range wrong {
		instead := "no release gives the Pod that label"
		if label.Derived != "" {
			instead = fmt.Sprintf("the Pod's release gives %q", label.Derived)
		}
		warnings = append(warnings, message.Clip(fmt.Sprintf("label %s is %q, but %s; %s", label.Key, message.Quoted(label.Value), instead, kept)))
	}
	return warnings
}

// TemplateWarnings returns the warnings about the injection of a template that is being written.
func TemplateWarnings(d *gather.Description, plan *inject.Plan, result inject.TemplateResult) []string {
	const applyAgain = "; if the manifest now sets the same constraints, apply it again"
	var text string
	switch result {
	case inject.Removed:
		text = "its class is no longer injected, and was removed from spec.template"
		if d.Manifest == nil { // it is not known which fields the author sets
			text += applyAgain
		}
	case inject.Replaced:
		text = "the constraints of its previous class were removed from spec.template" + applyAgain
	case inject.Refused:
		hasEarlierInjection := d.Record != nil
		if !hasEarlierInjection {
			return nil // the validating webhook warns about the violation
		}
		cause := "its namespace may not use it"
		if plan.Err != nil {
			cause = plan.Err.Error()
		}
		text = "spec.template keeps its previous injection, because its class cannot be injected: " + cause
	default:
		return nil
	}
	return []string{message.Clip(message.Printable(title(d) + ": " + text))}
}
