package advise

import (
	"fmt"

	"github.com/cozystack/affinityclass/webhook/internal/gather"
	"github.com/cozystack/affinityclass/webhook/internal/inject"
	"github.com/cozystack/affinityclass/webhook/internal/message"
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

// InjectionRemoved returns the warning for a template that has lost its injection.
func InjectionRemoved(d *gather.Description) string {
	return message.Clip(title(d) + ": its class is no longer injected, and was removed from spec.template; if the manifest now sets the same constraints, apply it again")
}
