package advise

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// describeClassChange describes a release that has not finished changing to the class.
func describeClassChange(release *diagnose.ReleaseFact, class string) Advice {
	names := slices.Clone(release.Previous)
	if at := slices.Index(names, policy.NoneBefore); at >= 0 {
		names[at] = "no class"
	}
	change := fmt.Sprintf("the change from %s to %s", strings.Join(names, ", "), class)

	pods := fmt.Sprintf("Pods outside %s: %d", class, len(release.Pods))
	switch {
	case release.TargetUnscanned:
		// Flux accepts any text as the target namespace.
		list := fixbuilder.WithAffinityctl(fix.Fix{}, "audit -n %s", release.TargetNamespace())
		pods = fmt.Sprintf("To list the Pods outside %s, run %s", class, cmp.Or(list.Command, "affinityctl audit -A"))
	case release.PodsUnknown:
		pods = fmt.Sprintf("Pods outside %s: could not be determined", class)
	}

	upgrade := release.Upgrade
	if !upgrade.Suspended && !upgrade.Failed {
		return newAdvice(fmt.Sprintf("%s is in progress until the release is Ready. %s", change, pods))
	}

	failure := "The release is not Ready"
	todo := "repair the upgrade, or restore the previous class"
	if upgrade.Suspended {
		failure = "The release is suspended"
		todo = "resume the release"
	} else if c := upgrade.Condition; c != nil {
		const maxFailureLength = 400
		oneLine := strings.Join(strings.Fields(c.Message), " ")
		failure = bounded.Shorten(fmt.Sprintf("Flux reports %s: %s", c.Reason, oneLine), maxFailureLength)
	}
	problem := fmt.Sprintf("%s is stuck, and Pods of the previous class are still admitted. %s. %s", change, pods, failure)
	return newAdvice(problem, correctIn(inventory.ReleaseObject(release.Object), todo))
}

// describeClosedSchema describes a release whose chart rejects the values that pass the class to it.
func describeClosedSchema(release *lineage.Object, class string) Advice {
	var steps []string
	for _, key := range release.Release.RejectedValues {
		switch key {
		case "affinityClass":
			steps = append(steps, fmt.Sprintf("replace the value %s with the annotation %s=%s", key, policy.ClassAnnotation, class))
		case delivery.SchedulingKey:
			steps = append(steps, fmt.Sprintf("set the annotation %s=%s", delivery.FormAnnotation, delivery.Pod))
		default:
			steps = append(steps, fmt.Sprintf("remove the entry of spec.valuesFrom that sets %s", key))
		}
	}

	keys := strings.Join(release.Release.RejectedValues, ", ")
	return newAdvice("the release has failed, because its chart's values schema rejects "+keys,
		correctIn(inventory.ReleaseObject(release), "in the HelmRelease, "+strings.Join(steps, ", and ")),
		correct("allow "+keys+" in the chart's values.schema.json"))
}

// describeUnreached describes a release that is in the lineage of no Pod. classless are the Pods that have
// neither a release nor a class, and so might belong to this release.
func describeUnreached(classless []inventory.Object, class string) Advice {
	problem := fmt.Sprintf("no Pod leads to this release, so class %q places nothing", class)
	if len(classless) == 0 {
		return newAdvice(problem, correct("if the chart has no Pods, remove the class"))
	}

	var names []string
	for _, pod := range classless[:min(len(classless), MaxNames)] {
		names = append(names, pod.Name)
	}
	problem += ". Pods without a release or class: " + bounded.JoinTruncated(names, MaxNames, len(classless))

	annotate := fmt.Sprintf("if its operator creates these Pods without owner references, have it annotate them with %s=%s", policy.ClassAnnotation, class)
	setDefault := fmt.Sprintf("put all Pods of the namespace that name no class into it, with the annotation %s=%s and the label %s=true",
		policy.DefaultClassAnnotation, class, policy.InjectLabel)
	return newAdvice(problem, correct(annotate), fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: setDefault})
}
