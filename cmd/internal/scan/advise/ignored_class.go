package advise

import (
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// withOwnerPermission puts the server's missing permission before the other fixes, if the workload of an Item has a
// class that the server cannot see. The other fixes assume that the workload has no such class. The Item may be nil.
func (r *Explanations) withOwnerPermission(it *admit.Item, advice Advice) Advice {
	if it == nil || it.Workload == nil || it.Workload.IgnoredClass == nil || advice.Problem == "" {
		return advice
	}

	ignored := it.Workload.IgnoredClass
	permission := fix.AddOwnerKinds(ignored.Forbidden)
	effect := fmt.Sprintf("new Pods then get the class %q of %s %s", ignored.Class, ignored.NamedBy.Kind, ignored.NamedBy.Name)

	// No trial has placed the Pods in that class, so only those that do not run may be replaced.
	if it.Workload.Pending > 0 && r.awaitingData[it.Workload] == nil {
		permission = targetOf(r.cluster, it).thenReplacePending(permission)
	} else {
		effect += ", so check again before a restart"
	}
	permission.Remark = effect

	// Another class on that owner would be ignored too. The verdict's fix is the same permission, without the entry.
	others := slices.DeleteFunc(slices.Clone(advice.Fixes), func(f fix.Fix) bool {
		repeatsPermission := it.ForbiddenOwner() != "" && slices.Contains(it.Review.Verdict.Fixes, f)
		return f.Kind == fix.NameClass || f.Kind == fix.ChooseClass || repeatsPermission
	})
	return advice.withFixes(slices.Concat([]fix.Fix{permission}, others)...)
}
