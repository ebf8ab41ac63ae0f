package cluster

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file finds and deletes the running Pods of a workload that gets a new template. A podinfo.Rollout selects
// those Pods, and says which of them already have the new template.

// PodsOf returns the running Pods of a rollout: those that stay, sorted by name, and the old ones in
// the order of their deletion. The result is incomplete if the step limit runs out; see Overlay.Spend.
func (o *Overlay) PodsOf(r *podinfo.Rollout) (current, old []*Placed) {
	for _, group := range o.NamespaceOf(r.Namespace).groups {
		// The members of a group have the same labels, so the selector is evaluated once for all of them.
		withinLimit := o.Spend(group.Labels.LookSteps())
		if !withinLimit || !r.Selector.Matches(&group.Labels) {
			continue
		}
		o.Spend(len(group.members))

		// The snapshot has no owner references, so the name shows whether the workload owns a Pod.
		prefix := podNamePrefix(r, group.Labels)
		isCurrent := r.Current.Matches(&group.Labels)
		for _, p := range group.members {
			if p.Kind != podinfo.Pod || p.terminating || o.isGone(p) || !strings.HasPrefix(p.Name, prefix) {
				continue
			}
			if isCurrent {
				current = append(current, p)
			} else {
				old = append(old, p)
			}
		}
	}

	slices.SortFunc(current, ByName)
	sortForDeletion(old, current)
	return current, old
}

// podNamePrefix returns how the names of the rollout's Pods with the given labels start. The Pods of a
// Deployment are named after their ReplicaSet, whose name ends with the template hash.
func podNamePrefix(r *podinfo.Rollout, labels labelSet) string {
	prefix := r.NamePrefix

	// If the workload is such a ReplicaSet itself, its prefix already ends with the hash.
	if hash, ok := labels.Lookup("pod-template-hash"); ok && !strings.HasSuffix(prefix, "-"+hash+"-") {
		prefix += hash + "-"
	}
	return prefix[:min(len(prefix), maxGeneratedPrefix)]
}

// sortForDeletion sorts the old Pods so that those on the nodes with the most Pods of the workload come
// first. Ties are sorted by name.
// Source: getPodsRankedByRelatedPodsOnSameNode of k8s.io/kubernetes/pkg/controller/replicaset, v1.37.2.
func sortForDeletion(old, current []*Placed) {
	slices.SortFunc(old, ByName)

	// Number the Pods of each node from 1, the current ones first, and delete the highest numbers first. With three
	// old Pods on node a and one on node b, two Pods of node a go before that of node b.
	podsOnNode := map[*NodeInfo]int{}
	positionOnNode := map[*Placed]int{}
	for _, p := range slices.Concat(current, old) {
		podsOnNode[p.Node]++
		positionOnNode[p] = podsOnNode[p.Node]
	}
	slices.SortStableFunc(old, func(a, b *Placed) int { return cmp.Compare(positionOnNode[b], positionOnNode[a]) })
}

// maxGeneratedPrefix is the length to which the API server shortens a generateName.
const maxGeneratedPrefix = 58

// Retire deletes the old Pod p, and releases its quota usage and its devices. r is a new Pod of the same workload.
// The snapshot does not store resource limits, so those of p are assumed to be those of r.
func (o *Overlay) Retire(p *Placed, r *podinfo.PodInfo) {
	// ClaimQuota takes a PodInfo, and p is not one. So release the usage of p in two steps: (r - p) - r = -p.
	const charge, release = 1, -1
	oldUsage := p.quotaUsage(r.Limits)
	o.ClaimQuota(r, charge, oldUsage) // r - p
	o.ClaimQuota(r, release, nil)     // -r

	// A Placed does not record whether its Pod has devices. Left changes nothing if it has none.
	o.evict(p)
	o.Storage = o.Storage.Left([]types.NamespacedName{p.Key()})
}
