package surge

import (
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Replacements maps evicted Pods to the Pods that their controllers will create, as admission will
// store them. The two can differ, for example if the workload's class has changed since the evicted
// Pod was created. The key, and the name in the request, are those of the evicted Pod.
//
// A Pod is in one of three states:
//
//   - It has no entry. Its replacement is not known, and is assumed to be a copy of it.
//   - Its entry is a request, which describes the replacement.
//   - Its entry is nil. No controller will replace it, so it needs no other node.
type Replacements map[types.NamespacedName]*placement.Request

// Request returns the placement request for the replacement of an evicted Pod. The result is a copy.
//
// Request treats a nil entry like a missing one. To leave out the Pods that are not replaced, call
// it only for the Pods that Candidate.Reschedulable returns.
func (r Replacements) Request(evicted *v1.Pod) (*placement.Request, error) {
	running, err := placement.FromPod(evicted)
	if err != nil {
		return nil, err
	}
	known := r[keyOf(evicted)]
	if known == nil {
		// Recreated copies the request, and clears its node and UID so that it is scheduled again.
		return running.Recreated(), nil
	}

	// The eviction frees the quota that the running Pod uses. Replaces tells the quota check how
	// much that is, because the replacement may request a different amount.
	replacement := *known
	replacement.Replaces = running
	return &replacement, nil
}

// isNotReplaced reports whether an evicted Pod has a nil entry, which means that it will not be replaced.
func (r Replacements) isNotReplaced(evicted *v1.Pod) bool {
	replacement, known := r[keyOf(evicted)]
	return known && replacement == nil
}

// pod returns the replacement as a Pod object. If the entry is missing or nil, it returns the
// evicted Pod itself.
func (r Replacements) pod(evicted *v1.Pod) *v1.Pod {
	if known := r[keyOf(evicted)]; known != nil {
		return known.Pod
	}
	return evicted
}

// Returns reports whether a replacement may come back to one of the cordoned nodes, which would
// defeat the drain. That is possible if it names such a node in spec.nodeName, which bypasses the
// scheduler, or if it names no node and tolerates the cordon taint.
func Returns(replacement *placement.Request, cordoned ...string) bool {
	if replacement.NodeName != "" {
		return slices.Contains(cordoned, replacement.NodeName)
	}
	return replacement.ToleratesCordon()
}
