// Package nodepool reads Karpenter's NodePools, and decides which of them may add a node for a Pod. The scan,
// "preview", "status" and "drain" share it.
//
// The rules follow pkg/controllers/provisioning and pkg/scheduling of https://github.com/kubernetes-sigs/karpenter.
// Only the cloud provider knows the instance types and zones. So a pool is assumed to have nodes of any size, but
// only in the zones that are known to exist.
package nodepool

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// Pools holds the NodePools of a cluster. It does not follow later changes of the State.
type Pools struct {
	all        []*Pool
	otherNodes []*corev1.Node // the nodes of no NodePool
	// locations has the zones and the regions of all nodes, by label. It is nil if the Nodes were not read.
	locations map[string][]string
}

// Pool is one NodePool.
type Pool struct {
	name   string
	object object
	nodes  []*corev1.Node
	err    error // why the NodePool is malformed

	limits, reported corev1.ResourceList // spec.limits and status.resources
	settled          corev1.ResourceList // the capacity of the nodes that are neither starting nor being deleted
}

// object has the fields of a NodePool, except its resource lists.
type object struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     struct {
		Replicas *int64       `json:"replicas"`
		Template nodeTemplate `json:"template"`
	} `json:"spec"`
	Status struct {
		Conditions []metav1.Condition `json:"conditions"`
	} `json:"status"`
}

type nodeTemplate struct {
	Metadata struct {
		Labels map[string]string `json:"labels"`
	} `json:"metadata"`
	Spec struct {
		NodeClassRef struct {
			Group string `json:"group"`
		} `json:"nodeClassRef"`
		Requirements  []corev1.NodeSelectorRequirement `json:"requirements"`
		Taints        []corev1.Taint                   `json:"taints"`
		StartupTaints []corev1.Taint                   `json:"startupTaints"`
	} `json:"spec"`
}

// Read returns the NodePools of a State, which must keep complete NodePools and Nodes.
func Read(s *state.State) *Pools {
	pools := &Pools{}
	nodes := state.Objects[*corev1.Node](s, state.Node)
	if s.Unread("", state.Node) == nil {
		pools.locations = locationsOf(nodes)
	}
	byPool := map[string][]*corev1.Node{}
	for _, node := range nodes {
		name := node.Labels[surge.PoolLabel]
		byPool[name] = append(byPool[name], node)
	}
	pools.otherNodes = byPool[""]

	for _, each := range state.Objects[*unstructured.Unstructured](s, state.NodePool) {
		pool := &Pool{name: each.GetName(), nodes: byPool[each.GetName()]}
		err := runtime.DefaultUnstructuredConverter.FromUnstructured(each.Object, &pool.object)
		if err == nil {
			err = pool.readLimits(each)
		}
		if err != nil {
			pool.err = fmt.Errorf("NodePool %s: %w", pool.name, err)
		}
		pools.all = append(pools.all, pool)
	}
	return pools
}

// Of returns the NodePool of a node, or nil.
func (p *Pools) Of(node *corev1.Node) *Pool {
	for _, pool := range p.all {
		if pool.name == node.Labels[surge.PoolLabel] {
			return pool
		}
	}
	return nil
}

// WithoutStartupTaints returns the nodes as they will be once they have started.
func (p *Pools) WithoutStartupTaints(nodes []*corev1.Node) []*corev1.Node {
	if len(p.all) == 0 {
		return nodes
	}

	started := slices.Clone(nodes)
	for i, node := range nodes {
		if pool := p.Of(node); pool != nil && slices.ContainsFunc(node.Spec.Taints, pool.isStartupTaint) {
			started[i] = new(*node)
			started[i].Spec.Taints = slices.DeleteFunc(slices.Clone(node.Spec.Taints), pool.isStartupTaint)
		}
	}
	return started
}

// IsReady reports whether Karpenter uses the pool. A pool without the condition Ready counts as ready, because a
// manifest has no status.
func (p *Pool) IsReady() bool {
	ready := meta.FindStatusCondition(p.object.Status.Conditions, "Ready")
	return p.object.Metadata.DeletionTimestamp == nil && (ready == nil || ready.Status == metav1.ConditionTrue)
}

// IsStatic reports whether the pool keeps a fixed number of nodes.
func (p *Pool) IsStatic() bool { return p.object.Spec.Replicas != nil }

func (p *Pool) isStartupTaint(taint corev1.Taint) bool {
	return slices.ContainsFunc(p.object.Spec.Template.Spec.StartupTaints, func(each corev1.Taint) bool { return each.Key == taint.Key })
}
