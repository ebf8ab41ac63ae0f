package filter

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// nodeAffinity implements kube-scheduler's NodeAffinity filter: nodeSelector and required node
// affinity.
// Source: NodeAffinity.Filter of its plugin nodeaffinity, v1.37.2.
type nodeAffinity struct {
	*cluster.Cycle
	keys []string // nodeSelector keys, sorted
	reasonCache[selectorMismatch]
	added *Reason // reason for failing the profile's added affinity
}

// selectorMismatch holds the first nodeSelector key that a node fails and the number of further
// failures. The key is empty if the node fails only the node affinity.
type selectorMismatch struct {
	key           string
	more          int
	hasOtherValue bool // the node has the key
}

func (f *nodeAffinity) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.Cycle = c
	f.keys = slices.Sorted(maps.Keys(c.Pod.NodeSelector))
	f.reasonCache = reasonCache[selectorMismatch]{}
	if c.Profile.AddedAffinity != nil {
		f.added = &Reason{Term: "addedAffinity", Rule: "addedAffinity of the scheduler profile not satisfied"}
	}

	needsFilter := c.Pod.Selects() || c.Profile.AddedAffinity != nil
	return needsFilter
}

// failsAddedAffinity applies the node affinity that the scheduler's profile can add to every Pod, but not to one that
// sets spec.nodeName.
func (f *nodeAffinity) failsAddedAffinity(n *cluster.NodeInfo) bool {
	added := f.Profile.AddedAffinity
	return added != nil && !f.Pod.BypassesScheduler() && !added.Match(n.Node)
}

func (f *nodeAffinity) passes(n *cluster.NodeInfo) bool {
	return !f.failsAddedAffinity(n) && f.Matches(n)
}

func (f *nodeAffinity) Filter(n *cluster.NodeInfo) *Reason {
	if f.failsAddedAffinity(n) {
		return f.added
	}
	if f.Matches(n) { // the Pod's own nodeSelector and required node affinity
		return nil
	}

	// The node fails. Find out which nodeSelector keys are at fault, for the reason.
	var mismatch selectorMismatch
	for _, key := range f.keys {
		value, hasKey := n.Node.Labels[key]
		if hasKey && value == f.Pod.NodeSelector[key] {
			continue
		}
		if mismatch.key == "" {
			mismatch.key, mismatch.hasOtherValue = key, hasKey
		} else {
			mismatch.more++
		}
	}
	return f.get(mismatch, func() *Reason { return f.newReason(mismatch) })
}

func (f *nodeAffinity) newReason(mismatch selectorMismatch) *Reason {
	reason := &Reason{Term: f.Pod.AffinityText}
	label := mismatch.key + "=" + f.Pod.NodeSelector[mismatch.key]

	switch {
	case mismatch.key == "":
		reason.Rule = "node affinity " + reason.Term + " not satisfied"
	case mismatch.more > 0:
		reason.Rule = fmt.Sprintf("nodeSelector %s (and %d more) not satisfied", label, mismatch.more)
	default:
		reason.Rule = "nodeSelector " + label + " not satisfied"
		hasNodeAffinity := f.Pod.AffinityText != "" // adding the label might then not be enough
		// Overwriting a label would take the node from the classes and the running Pods that select it.
		mayAddLabel := !mismatch.hasOtherValue && !isKubeletLabel(mismatch.key) && !isProvisionerLabel(mismatch.key)
		if mayAddLabel && !hasNodeAffinity {
			reason.Remedy = "label the node " + label
		}
	}
	return reason
}

// isProvisionerLabel reports whether a node autoscaler or a managed node group sets the label. It
// says where the node came from, so adding it to another node is never suggested as a fix.
func isProvisionerLabel(key string) bool {
	prefix, _, _ := strings.Cut(key, "/")
	return slices.ContainsFunc([]string{
		"karpenter.sh", "karpenter.k8s.aws", "karpenter.azure.com", "eks.amazonaws.com", "eksctl.io",
		"cloud.google.com", "kubernetes.azure.com", "cluster.x-k8s.io", "agentpool",
	}, func(domain string) bool { return strings.HasSuffix("."+prefix, "."+domain) })
}

// isKubeletLabel reports whether the kubelet or the cloud provider sets the label. Such labels
// describe the node, so changing them is never suggested as a fix.
// Source: IsKubeletLabel of k8s.io/kubelet/pkg/apis, v0.37.2.
func isKubeletLabel(key string) bool {
	switch key {
	case v1.LabelHostname, v1.LabelOSStable, v1.LabelArchStable, v1.LabelInstanceType, v1.LabelInstanceTypeStable,
		v1.LabelTopologyZone, v1.LabelTopologyRegion, v1.LabelFailureDomainBetaZone, v1.LabelFailureDomainBetaRegion,
		"beta.kubernetes.io/os", "beta.kubernetes.io/arch":
		return true
	}
	prefix, _, hasPrefix := strings.Cut(key, "/")
	return hasPrefix && (strings.HasSuffix("."+prefix, ".kubelet.kubernetes.io") || strings.HasSuffix("."+prefix, ".node.kubernetes.io"))
}
