package cluster

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// PodsOf returns the running Pods of a rollout: those that stay, sorted by name, and the old ones in
// the order of their deletion. Like a ReplicaSet, it deletes from the most crowded nodes first.
func (o *Overlay) PodsOf(r *podinfo.Rollout) (current, old []*Placed) {
	for _, group := range o.NamespaceOf(r.Namespace).groups {
		if !o.Spend(group.Labels.LookSteps()) || !r.Selector.Matches(&group.Labels) {
			continue
		}
		o.Spend(len(group.members))
		prefix, into := r.NamePrefix, &old
		if hash, ok := group.Labels.Lookup("pod-template-hash"); ok && !strings.HasSuffix(prefix, "-"+hash+"-") {
			prefix += hash + "-"
		}
		prefix = prefix[:min(len(prefix), maxGeneratedPrefix)]
		if r.Current.Matches(&group.Labels) {
			into = &current
		}
		for _, p := range group.members {
			if p.Kind == podinfo.Pod && !p.terminating && !o.isGone(p) && strings.HasPrefix(p.Name, prefix) {
				*into = append(*into, p)
			}
		}
	}
	slices.SortFunc(current, ByName)
	slices.SortFunc(old, ByName)
	onNode, crowd := map[*NodeInfo]int{}, map[*Placed]int{}
	for _, p := range slices.Concat(current, old) {
		onNode[p.Node]++
		crowd[p] = onNode[p.Node]
	}
	slices.SortStableFunc(old, func(a, b *Placed) int { return cmp.Compare(crowd[b], crowd[a]) })
	return current, old
}

// maxGeneratedPrefix is the length to which the API server shortens a generateName.
const maxGeneratedPrefix = 58

// Retire deletes an old Pod of the workload of r, and releases its quota usage. The snapshot does
// not store limits, so they are assumed to be those of r.
func (o *Overlay) Retire(p *Placed, r *podinfo.PodInfo) {
	o.ClaimQuota(r, 1, p.quotaUsage(r.Limits))
	o.ClaimQuota(r, -1, nil)
	o.evict(p)
	if p.Extra != nil && len(p.Extra.Volumes) > 0 {
		o.Storage = o.Storage.Left([]types.NamespacedName{p.Key()})
	}
}
