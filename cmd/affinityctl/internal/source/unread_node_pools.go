package source

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// NodePoolCaveat says that the cluster uses Karpenter and its NodePools could not be read. Otherwise it returns "".
func (in *Inventory) NodePoolCaveat() string {
	const effect = "Karpenter's NodePools were not read, so their pools are assumed not to grow: "
	isInPool := func(node *corev1.Node) bool { return node.Labels[surge.PoolLabel] != "" }

	unread := in.State().Unread("", state.NodePool)
	switch {
	case !in.isSnapshot() && unread != nil && !meta.IsNoMatchError(unread.Reason):
		return effect + unread.Reason.Error()
	case in.isSnapshot() && in.State().Count(state.NodePool) == 0 && slices.ContainsFunc(state.Objects[*corev1.Node](in.State(), state.Node), isInPool):
		return effect + "add nodepools.karpenter.sh to the snapshot"
	}
	return ""
}

func (in *Inventory) warnOfUnreadNodePools() {
	if caveat := in.NodePoolCaveat(); caveat != "" {
		output.Message(in.source.Stderr, "warning: %s", caveat)
	}
}
