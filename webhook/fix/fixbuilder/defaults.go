package fixbuilder

import (
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// HasDefaultClass reports whether a release, which may be nil, got its class from a default when it was created.
func HasDefaultClass(release *lineage.Object) bool {
	if release == nil {
		return false
	}
	derived := policy.OfRelease(release)
	return derived.Class != "" && derived.Source == policy.Default
}

// LeaveDefault returns the fixes for a workload that its default class keeps from running, if no other class is
// known to suit it. They keep what its author wrote. The default of a release is stored in that release, so the
// namespace cannot opt out of it. laterSteps extend the opt-out, which does not change existing Pods.
func LeaveDefault(namespace string, ofRelease bool, laterSteps ...func(fix.Fix) fix.Fix) []fix.Fix {
	if ofRelease {
		return LeavingClass([]fix.Fix{{Kind: fix.ChooseClass, Actor: fix.User, Text: "give its release a class that has the nodes that it needs, instead of the default"}})
	}

	create := fix.Fix{Kind: fix.CreateClass, Actor: fix.Admin, Text: "create a class for the nodes that it needs, and name that class instead of the default"}
	optOut := fix.Fix{
		Kind: fix.Correct, Actor: fix.Admin, Text: "opt the namespace out of the default",
		Object: fix.Object{Kind: "Namespace", Name: namespace}, Field: "metadata.annotations",
	}
	for _, extend := range laterSteps {
		optOut = extend(optOut)
	}
	return LeavingClass([]fix.Fix{create, WithDryRun(optOut, "annotate --overwrite", policy.DefaultClassAnnotation+"=")})
}

// LeavingClass sets LeavesClass on each of the fixes, and returns them.
func LeavingClass(fixes []fix.Fix) []fix.Fix {
	for i := range fixes {
		fixes[i].LeavesClass = true
	}
	return fixes
}
