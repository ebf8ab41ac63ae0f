package volume

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
)

// LimitsSpread reports whether a Pod that mounts all of the volumes may be unable to satisfy a spread
// constraint on the given nodes. The scheduler counts every domain of the nodes, so that is the case if
// the volumes are out of reach from one domain. It is also the case if they are within reach from fewer
// than two domains, or than minDomains, because an autoscaler may add the others later.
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
	all, reachable := map[string]bool{}, map[string]bool{}
	for _, node := range nodes {
		domain, labelled := node.Labels[constraint.TopologyKey]
		if !labelled || reachable[domain] {
			continue
		}
		all[domain] = true
		if !slices.ContainsFunc(limits, func(reaches func(*corev1.Node) bool) bool { return !reaches(node) }) {
			reachable[domain] = true
		}
	}
	needed := max(2, len(all))
	if constraint.MinDomains != nil {
		needed = max(needed, int(*constraint.MinDomains))
	}
	return len(reachable) < needed
}

// isLimited reports whether some nodes may be unable to mount the volume.
func (r reach) isLimited() bool { return r.affinity != nil || len(r.zones) > 0 }

// matcher returns a function that reports whether a node can mount the volume.
func (r reach) matcher() func(*corev1.Node) bool {
	if r.affinity == nil {
		return r.inZones
	}
	selector := nodeaffinity.NewLazyErrorNodeSelector(r.affinity)
	return func(node *corev1.Node) bool {
		matches, _ := selector.Match(node) // an invalid term matches no node
		return matches && r.inZones(node)
	}
}
