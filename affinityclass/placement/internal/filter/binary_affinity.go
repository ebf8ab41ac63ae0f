package filter

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file filters nodes by the binary affinity annotation, with which a Pod requires a node with,
// or without, Pods that have certain tags.
//
// The evaluation is in the embedded cluster.Neighbours. A neighbour is a Pod that matters to the annotation.
//
//   - On lists the neighbours on each node, and Meet adds a Pod to that list if it is one.
//   - Evaluate checks the annotation against such a list.
//   - Results stores that result for each node, and At reads it.
//   - Concern reports whether the annotation mentions any of the given tags.

// nodeTags enforces the Pod's binary affinity requirements. The terms for require_with_tag use the
// hostname label as their topology key, so a node without that label fails.
type nodeTags struct {
	*cluster.Cycle
	*cluster.Neighbours
	reasonCache[binaryaffinity.Refusal]
	missingLabel *Reason // reason for a node without the hostname label
	relaxed      bool    // set by Relax: another pending Pod may provide the required tags
}

func (f *nodeTags) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	if !c.Pod.Binary.Requires() {
		return false
	}

	f.Cycle = c
	f.Neighbours = c.Neighbours()
	f.reasonCache = reasonCache[binaryaffinity.Refusal]{}
	f.missingLabel = missingLabelReason(v1.LabelHostname)
	return true
}

func (f *nodeTags) Filter(n *cluster.NodeInfo) *Reason {
	// Only require_with_tag needs the label. kube-scheduler lets a node without it pass an anti-affinity term.
	_, hasHostname := n.Node.Labels[v1.LabelHostname]
	if !hasHostname && len(f.Pod.Binary.RequireWith) > 0 {
		return f.missingLabel
	}

	// The zero Refusal means that the node meets every requirement.
	violation := f.At(n).Refusal
	if violation == (binaryaffinity.Refusal{}) {
		return nil
	}
	// A pending Pod can bring a missing tag to the node, but cannot take a forbidden one away.
	if f.relaxed && violation.Word == binaryaffinity.RequireWith {
		return nil
	}

	reason := f.get(violation, func() *Reason {
		return &Reason{Term: strings.TrimSpace(string(violation.Word) + " " + violation.Tag), Rule: violation.String()}
	})
	if violation.Word == binaryaffinity.RequireWithout {
		return f.withBlockingPod(n, violation.Tag, *reason)
	}
	return reason
}

// withBlockingPod returns a copy of reason that names the first Pod, by name, with the forbidden
// tag. The node must have been refused for that tag, so that it has such a Pod.
func (f *nodeTags) withBlockingPod(n *cluster.NodeInfo, tag string, reason Reason) *Reason {
	var blocking *binaryaffinity.Placed
	for _, p := range f.On[n.Slot] {
		if p.HasTag(tag) && (blocking == nil || p.Name < blocking.Name) {
			blocking = p
		}
	}
	reason.Blocking = types.NamespacedName{Namespace: blocking.Namespace, Name: blocking.Name}

	// Moving that Pod is a fix only if the node passes without it.
	others := slices.DeleteFunc(slices.Clone(f.On[n.Slot]), func(p *binaryaffinity.Placed) bool { return p == blocking })
	reason.Alone = f.Evaluate(others).Refusal == (binaryaffinity.Refusal{})
	return &reason
}

// Concerns reports whether p can change the result of Filter. It is also called if PreFilter returned false.
// Neighbours is then nil, and no Pod matters.
func (f *nodeTags) Concerns(p *cluster.Placed) bool {
	return f.Neighbours != nil && p.Kind == podinfo.Pod && f.Concern(p.Group.Tags)
}

// AddPod adds p to the neighbours on its node, and evaluates that node again.
func (f *nodeTags) AddPod(p *cluster.Placed) {
	f.Meet(p)
	f.Results[p.Node.Slot] = f.Evaluate(f.On[p.Node.Slot])
}

func (f *nodeTags) RemovePod(p *cluster.Placed) {
	f.On[p.Node.Slot] = slices.DeleteFunc(f.On[p.Node.Slot], func(other *binaryaffinity.Placed) bool {
		return other.Name == p.Name && other.Namespace == p.Group.In.Name
	})
	f.Results[p.Node.Slot] = f.Evaluate(f.On[p.Node.Slot])
}

func (f *nodeTags) Relax(others []*cluster.Placed) { f.relaxed = len(others) > 0 }
