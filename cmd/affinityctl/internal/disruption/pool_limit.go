package disruption

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/nodepool"
)

// PoolLimit returns the limit and current usage of the node's Karpenter NodePool, or nil if there is no limit.
// It also returns notes for the report, which name the NodePool or explain why it could not be used.
func PoolLimit(read *state.State, node *corev1.Node) (*surge.Budget, []string, error) {
	name := node.Labels[surge.PoolLabel]
	if name == "" {
		return nil, nil, nil
	}
	if missing := read.Unread("", state.NodePool); missing != nil {
		return nil, []string{fmt.Sprintf("NodePool %s was not read: the placeholder is not checked against its limit (%s)", name, missing)}, nil
	}
	pool := nodepool.Read(read).Of(node)
	if pool == nil {
		return nil, []string{fmt.Sprintf("the node's NodePool %s does not exist, so no new node like it would be provisioned", name)}, nil
	}

	limits, inUse, err := pool.Limits()
	budget := &surge.Budget{Limit: LimitAmounts(limits), InUse: LimitAmounts(inUse)}
	switch {
	case err != nil:
		return nil, nil, err
	case !pool.IsReady():
		return &surge.Budget{Limit: placement.Amounts{surge.Nodes: 0}}, []string{"NodePool " + name + " is not ready, so its limit is taken as no new node"}, nil
	case pool.IsStatic():
		return budget, []string{"NodePool " + name + " is static, so spec.replicas limits its nodes"}, nil
	case len(budget.Limit) == 0:
		return nil, nil, nil
	}
	return budget, []string{"headroom is calculated from NodePool " + name + " (spec.limits and status.resources)"}, nil
}

// LimitAmounts returns the resources in list that can limit a placeholder: those that kube-scheduler counts, and the
// number of nodes.
func LimitAmounts(list corev1.ResourceList) placement.Amounts {
	amounts := placement.Counted(list)
	if nodes, ok := list[surge.Nodes]; ok {
		amounts[surge.Nodes] = nodes.Value()
	}
	return amounts
}
