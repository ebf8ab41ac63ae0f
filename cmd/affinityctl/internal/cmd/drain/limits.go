package drain

import (
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/nodepool"
)

// This file handles the flags that limit how much capacity may be reserved for a drain.

// parseLimit parses --limit and --in-use. It returns nil if there is no limit.
func (o *Options) parseLimit() (*surge.Budget, error) {
	if o.Limit == "" {
		if o.InUse != "" {
			return nil, errors.New("--in-use requires --limit")
		}
		return nil, nil
	}

	limit, err := parseAmounts("--limit", o.Limit)
	if err != nil {
		return nil, err
	}
	if o.InUse == "" {
		return &surge.Budget{Limit: limit}, nil
	}

	inUse, err := parseAmounts("--in-use", o.InUse)
	if err != nil {
		return nil, err
	}
	return &surge.Budget{Limit: limit, InUse: inUse}, nil
}

// parseAmounts parses a comma-separated list of RESOURCE=QUANTITY.
func parseAmounts(flag, text string) (placement.Amounts, error) {
	list := corev1.ResourceList{}
	for part := range strings.SplitSeq(text, ",") {
		name, value, ok := strings.Cut(part, "=")
		quantity, err := resource.ParseQuantity(value)
		if !ok || name == "" || err != nil || quantity.Sign() < 0 {
			return nil, fmt.Errorf("%s %q is not RESOURCE=QUANTITY", flag, part)
		}
		if _, twice := list[corev1.ResourceName(name)]; twice {
			return nil, fmt.Errorf("%s lists %s twice", flag, name)
		}
		list[corev1.ResourceName(name)] = quantity
	}

	// Reject the resources that limitAmounts drops.
	counted := limitAmounts(list)
	for name := range list {
		if _, ok := counted[name]; !ok {
			return nil, fmt.Errorf("%s: %s is not a resource that a placeholder can request", flag, name)
		}
	}
	return counted, nil
}

// limitAmounts returns the resources in list that can limit a placeholder: those that kube-scheduler counts, and the
// number of nodes.
func limitAmounts(list corev1.ResourceList) placement.Amounts {
	amounts := placement.Counted(list)
	if nodes, ok := list[surge.Nodes]; ok {
		amounts[surge.Nodes] = nodes.Value()
	}
	return amounts
}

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
	budget := &surge.Budget{Limit: limitAmounts(limits), InUse: limitAmounts(inUse)}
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
