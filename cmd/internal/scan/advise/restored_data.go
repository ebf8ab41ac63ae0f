package advise

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// awaitingData maps a workload to one of its Pods that waits for restored data. Velero fills a volume only through
// the Pod that it has created, so a replacement would start on an empty volume.
type awaitingData map[*admit.Workload]*admit.Item

// findAwaitingData prefers a Pod that waits behind the restore gate, and then one without a node, because time alone
// does not help those.
func findAwaitingData(items []*admit.Item) awaitingData {
	found := awaitingData{}
	for _, it := range items {
		listed := found[it.Workload]
		if listed != nil && listed.WaitsAfterRestore() {
			continue
		}
		if it.WaitsAfterRestore() || it.AwaitsData && (listed == nil || !it.IsScheduled()) {
			found[it.Workload] = it
		}
	}
	return found
}

// protect replaces the fixes that could cost the workload of an Item its restored data. Only those that change no more
// than the nodes are known to keep the Pod. The Item may be nil.
func (all awaitingData) protect(it *admit.Item, advice Advice) Advice {
	if it == nil || all[it.Workload] == nil {
		return advice
	}
	pod := all[it.Workload]
	if it.WaitsAfterRestore() {
		return OfVerdict(it.Review.Verdict)
	}

	mayReplacePod := func(f fix.Fix) bool { return f.Kind != fix.AddNodes && f.Kind != fix.Uncordon && f.Kind != fix.Inspect }
	switch {
	case !slices.ContainsFunc(advice.Fixes, mayReplacePod):
		return advice
	case pod.WaitsAfterRestore(): // the fixes of that verdict keep the Pod
		return advice.withFixes(pod.Review.Verdict.Fixes...)
	}

	step := "let the restore finish, and check again"
	if !pod.IsScheduled() {
		step = "follow docs/operations/backup.md to restore the workload again"
	}
	keepPod := correct(step).WithRisk("Pod " + pod.Object.Name + " waits for its restored data, and a replacement would start on an empty volume")

	at := slices.IndexFunc(advice.Fixes, mayReplacePod)
	advice.Fixes = slices.Insert(slices.DeleteFunc(slices.Clone(advice.Fixes), mayReplacePod), at, keepPod)
	return advice
}
