package volume

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// LimitsSpread reports whether a Pod that mounts all of the volumes may be unable to satisfy a spread
// constraint on the given nodes. A domain is reachable if one of its nodes can mount every volume. If some
// volume is limited to particular nodes, the result is true in two cases:
//
//   - A domain is not reachable. The scheduler counts that domain all the same.
//   - Fewer than max(2, minDomains) domains are reachable. An autoscaler may add other domains later.
//
// Deprecated: injection relaxes a spread constraint for any bound volume.
func LimitsSpread(volumes []*corev1.PersistentVolume, constraint *corev1.TopologySpreadConstraint, nodes []*corev1.Node) bool {
	var limits []func(*corev1.Node) bool
	for _, volume := range volumes {
		if reach := reachOf(volume); reach.isLimited() {
			limits = append(limits, reach.matcher())
		}
	}
	if len(limits) == 0 {
		return false
	}

	// Count the domains, and those with a node that can mount every volume.
	all := map[string]bool{}
	reachable := map[string]bool{}
	for _, node := range nodes {
		domain, labelled := node.Labels[constraint.TopologyKey]
		if !labelled || reachable[domain] {
			continue
		}
		all[domain] = true
		missesVolume := slices.ContainsFunc(limits, func(canMount func(*corev1.Node) bool) bool { return !canMount(node) })
		if !missesVolume {
			reachable[domain] = true
		}
	}

	needed := max(2, len(all))
	if constraint.MinDomains != nil {
		needed = max(needed, int(*constraint.MinDomains))
	}
	return len(reachable) < needed
}
