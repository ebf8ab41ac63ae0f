package advise

import (
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// This file describes the results that depend on other admission plugins. No fix has a command, because the rule
// of another plugin may be all that keeps a namespace on its nodes.

// maxRejectionLength limits how much of a dry run's error a message repeats.
const maxRejectionLength = 512

// describePlugins returns the advice on a finding about another admission plugin. plugins.Added holds the constraints
// that the Pods have and their template lacks.
func describePlugins(f *diagnose.Fact) Advice {
	w := f.Item.Workload
	plugins := w.Plugins()
	switch f.Kind {
	case diagnose.AnnotationInactive:
		return newAdvice(fmt.Sprintf("its annotation %s had no effect on a dry run of the next Pod, so its admission plugin seems to be off", strings.Join(w.PluginAnnotations, " and ")))
	case diagnose.RejectedByPlugin:
		rule := "the admission rule that the message names"
		if len(w.PluginAnnotations) > 0 {
			rule = "the Namespace annotation " + strings.Join(w.PluginAnnotations, " and ")
		}
		return newAdvice("the API server accepts a dry run of its next Pod only without its class: "+bounded.Shorten(plugins.Rejection.Error(), maxRejectionLength),
			fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: "allow the constraints of the class in " + rule})
	case diagnose.ConflictsWithInjection:
		return newAdvice(fmt.Sprintf("if the plugin that adds %s runs after injection, new Pods may fail in any mode", plugins.Added), retireRule(plugins))
	case diagnose.LimitedByAddedConstraint:
		return newAdvice(fmt.Sprintf("the prediction includes %s, which its template lacks; %s", plugins.Added, describeOrigin(plugins)), retireRule(plugins))
	}

	// The kind is NeedsAssumedConstraint or NeedsAddedConstraint.
	return newAdvice(fmt.Sprintf("its Pods need %s, which its template lacks; %s", plugins.Added, describeOrigin(plugins)),
		correctIn(w.Object, "before that plugin's rule is removed, add the constraint to the template, or have the class inject it"))
}

// describeOrigin describes the evidence for the added constraints.
func describeOrigin(plugins admit.Plugins) string {
	const assumed = "another admission plugin added it to the running Pods, and may no longer do so"
	switch {
	case plugins.Confirmed:
		return "a dry run shows that another admission plugin adds it"
	case plugins.DryRunErr != nil:
		return assumed + " (a dry run failed: " + bounded.Shorten(plugins.DryRunErr.Error(), maxRejectionLength) + ")"
	}
	return assumed
}

// retireRule returns the fix that changes the rule by which another plugin adds constraints.
func retireRule(plugins admit.Plugins) fix.Fix {
	text := "change or remove the admission rule that adds it"
	var wording fix.Wording
	if plugins.Annotation != "" {
		text = "change or remove the Namespace annotation " + plugins.Annotation
	} else if !plugins.Confirmed {
		wording = fix.Wording{Condition: "unless that was done since", Remark: "affinityctl why finds that out with a dry run"}
	}
	return fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: text, Wording: wording}
}

// withPlugins adds to the advice on a violation what other admission plugins have to do with it.
func withPlugins(advice Advice, plugins admit.Plugins) Advice {
	switch {
	case plugins.Violates:
		// Only the added constraints violate the class. Replace the verdict's fixes, which would edit a field that
		// the template does not have.
		return newAdvice(fmt.Sprintf("%s; its template lacks %s: %s", advice.Problem, plugins.Added, describeOrigin(plugins)), retireRule(plugins))
	case !plugins.Retired.IsEmpty():
		return newAdvice(fmt.Sprintf("%s; another admission plugin added %s to the running Pods, but a dry run shows that it no longer does", advice.Problem, plugins.Retired), advice.Fixes...)
	}
	return advice
}

// describeRemoval says what another webhook has removed from the injection of an existing Pod, or returns "".
func describeRemoval(it *admit.Item) string {
	if !it.Request.Stored {
		return ""
	}
	pod := it.ExistingPod()
	return fixbuilder.DescribeRemoval(affinityclass.RecordedInjection(pod.Annotations), &pod.Spec)
}
