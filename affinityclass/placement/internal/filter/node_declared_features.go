package filter

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// nodeDeclaredFeatures implements kube-scheduler's NodeDeclaredFeatures filter. The node must
// declare every optional kubelet feature that the Pod uses.
// Source: NodeDeclaredFeatures.Filter of its plugin nodedeclaredfeatures, v1.37.2.
type nodeDeclaredFeatures struct {
	wanted []string
	reasonCache[string]
}

func (f *nodeDeclaredFeatures) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.wanted = c.Pod.Features
	f.reasonCache = reasonCache[string]{}
	return len(f.wanted) > 0
}

func (f *nodeDeclaredFeatures) Filter(n *cluster.NodeInfo) *Reason {
	for _, feature := range f.wanted {
		if !slices.Contains(n.Node.Status.DeclaredFeatures, feature) {
			return f.get(feature, func() *Reason {
				return &Reason{Term: feature, Rule: "the node does not declare the feature " + feature}
			})
		}
	}
	return nil
}
