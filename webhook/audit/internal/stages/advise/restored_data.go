package advise

import (
	"slices"

	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// awaitingData maps a workload to one of its Pods that waits for restored data. Velero fills a volume only through
// the Pod that it has created, so a replacement would start on an empty volume.
type awaitingData map[*admit.Workload]*admit.Item

// findAwaitingData prefers a Pod without a node, because waiting does not help that one.
func findAwaitingData(items []*admit.Item) awaitingData {
	found := awaitingData{}
	for _, it := range items {
		if it.AwaitsData && (found[it.Workload] == nil || !it.IsScheduled()) {
			found[it.Workload] = it
		}
	}
	return found
}

// protect replaces the fixes that could cost the workload of an Item its restored data. Only those that change no more
// than the nodes are known to keep the Pod. The Item may be nil.
func (all awaitingData) protect(it *admit.Item, advice Advice) Advice {
	mayReplacePod := func(f fix.Fix) bool { return f.Kind != fix.AddNodes && f.Kind != fix.Uncordon && f.Kind != fix.Inspect }
	if it == nil || all[it.Workload] == nil || !slices.ContainsFunc(advice.Fixes, mayReplacePod) {
		return advice
	}

	pod := all[it.Workload]
	step := "let the restore finish, and check again"
	if !pod.IsScheduled() {
		step = "follow docs/operations/backup.md to restore the workload again"
	}
	keepPod := correct(step + "; Pod " + pod.Object.Name + " waits for its restored data, and a replacement would start on an empty volume")

	at := slices.IndexFunc(advice.Fixes, mayReplacePod)
	advice.Fixes = slices.Insert(slices.DeleteFunc(slices.Clone(advice.Fixes), mayReplacePod), at, keepPod)
	return advice
}
