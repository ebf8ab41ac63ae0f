package drain

import (
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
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
	pool, ok := state.Object[*unstructured.Unstructured](read, state.NodePool, types.NamespacedName{Name: name})
	if !ok {
		return nil, []string{fmt.Sprintf("the node's NodePool %s does not exist, so no new node like it would be provisioned", name)}, nil
	}

	limit, err := readAmounts(pool, "spec", "limits")
	if err != nil {
		return nil, nil, err
	}
	if len(limit) == 0 {
		return nil, nil, nil
	}

	inUse, err := readAmounts(pool, "status", "resources")
	if err != nil {
		return nil, nil, err
	}

	// Count the pool's nodes if its status does not.
	if _, reported := inUse[surge.Nodes]; !reported {
		for _, other := range state.Objects[*corev1.Node](read, state.Node) {
			if other.Labels[surge.PoolLabel] == name {
				inUse[surge.Nodes]++
			}
		}
	}

	note := "headroom is calculated from NodePool " + name + " (spec.limits and status.resources)"
	return &surge.Budget{Limit: limit, InUse: inUse}, []string{note}, nil
}

// readAmounts reads the resource list at path in a NodePool.
func readAmounts(object *unstructured.Unstructured, path ...string) (placement.Amounts, error) {
	found, _, err := unstructured.NestedMap(object.Object, path...)
	if err != nil {
		return nil, fmt.Errorf("NodePool %s: %w", object.GetName(), err)
	}

	list := corev1.ResourceList{}
	for name, value := range found {
		quantity, err := resource.ParseQuantity(fmt.Sprint(value))
		if err != nil {
			return nil, fmt.Errorf("NodePool %s: %s.%s %v: %w", object.GetName(), path[len(path)-1], name, value, err)
		}
		list[corev1.ResourceName(name)] = quantity
	}
	return limitAmounts(list), nil
}
