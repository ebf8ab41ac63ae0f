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
type nodeAffinity struct {
	*cluster.Cycle
	keys []string // nodeSelector keys, sorted
	reasonCache[selectorMismatch]
	added *Reason // reason for failing the profile's added affinity
}

// selectorMismatch holds the first nodeSelector key that a node fails and the number of further
// failures. The key is empty if the node fails only the node affinity.
type selectorMismatch struct {
	key  string
	more int
}

func (f *nodeAffinity) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.Cycle, f.reasonCache, f.keys = c, reasonCache[selectorMismatch]{}, slices.Sorted(maps.Keys(c.Pod.NodeSelector))
	f.added = &Reason{Term: "addedAffinity", Rule: "addedAffinity of the scheduler profile not satisfied"}
	return c.Pod.Selects() || c.Profile.AddedAffinity != nil
}

func (f *nodeAffinity) Filter(n *cluster.NodeInfo) *Reason {
	if added := f.Profile.AddedAffinity; added != nil && !f.Pod.BypassesScheduler() && !added.Match(n.Node) {
		return f.added
	}
	if f.Matches(n) {
		return nil
	}
	var how selectorMismatch
	for _, key := range f.keys {
		if value, ok := n.Node.Labels[key]; ok && value == f.Pod.NodeSelector[key] {
			continue
		}
		if how.key == "" {
			how.key = key
		} else {
			how.more++
		}
	}
	return f.get(how, func() *Reason { return f.newReason(how) })
}

func (f *nodeAffinity) newReason(how selectorMismatch) *Reason {
	reason, label := &Reason{Term: f.Pod.AffinityText}, how.key+"="+f.Pod.NodeSelector[how.key]
	switch {
	case how.key == "":
		reason.Rule = "node affinity " + reason.Term + " not satisfied"
	case how.more > 0:
		reason.Rule = fmt.Sprintf("nodeSelector %s (and %d more) not satisfied", label, how.more)
	default:
		reason.Rule = "nodeSelector " + label + " not satisfied"
		if reason.Term == "" && !isKubeletLabel(how.key) && !isProvisionerLabel(how.key) { // with node affinity, adding the label might not be enough
			reason.Mend = "label the node " + label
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
// Source: IsKubeletLabel of k8s.io/kubernetes/pkg/kubelet/apis.
func isKubeletLabel(key string) bool {
	switch key {
	case v1.LabelHostname, v1.LabelOSStable, v1.LabelArchStable, v1.LabelInstanceType, v1.LabelInstanceTypeStable,
		v1.LabelTopologyZone, v1.LabelTopologyRegion, v1.LabelFailureDomainBetaZone, v1.LabelFailureDomainBetaRegion,
		"beta.kubernetes.io/os", "beta.kubernetes.io/arch":
		return true
	}
	prefix, _, named := strings.Cut(key, "/")
	return named && (strings.HasSuffix("."+prefix, ".kubelet.kubernetes.io") || strings.HasSuffix("."+prefix, ".node.kubernetes.io"))
}
