package surge

import (
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Replacements maps evicted Pods to the Pods that their controllers will create, as admission will
// store them. Each request has the name of the Pod that it replaces. A Pod without an entry is
// assumed to be recreated as it runs now. A nil entry means that the Pod is not replaced.
type Replacements map[types.NamespacedName]*placement.Request

// Request returns the placement request for the replacement of an evicted Pod.
func (r Replacements) Request(evicted *v1.Pod) (*placement.Request, error) {
	running, err := placement.FromPod(evicted)
	if err != nil {
		return nil, err
	}
	known := r[keyOf(evicted)]
	if known == nil {
		return running.Anew(), nil
	}
	replacement := *known
	replacement.Replaces = running
	return &replacement, nil
}

// isNone reports whether an evicted Pod is known to have no replacement.
func (r Replacements) isNone(evicted *v1.Pod) bool {
	replacement, known := r[keyOf(evicted)]
	return known && replacement == nil
}

// pod returns the replacement of an evicted Pod.
func (r Replacements) pod(evicted *v1.Pod) *v1.Pod {
	if known := r[keyOf(evicted)]; known != nil {
		return known.Pod
	}
	return evicted
}

// Returns reports whether a replacement can end up on one of the cordoned nodes: it names one in
// spec.nodeName, which bypasses the scheduler, or it tolerates the cordon.
func Returns(replacement *placement.Request, cordoned ...string) bool {
	if replacement.NodeName != "" {
		return slices.Contains(cordoned, replacement.NodeName)
	}
	return replacement.ToleratesCordon()
}
