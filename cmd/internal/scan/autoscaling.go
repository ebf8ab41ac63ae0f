package scan

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file lets a report ask whether an autoscaler may add a node, so that it agrees with the scan's findings.

// ExpectsNode reports whether an autoscaler may add a node to a class of the scanned State that has no ready one. The
// Advice gives the reason, or else explains how to add nodes. Its Problem is worded to follow the name of the class.
// ExpectsNode is not safe for concurrent use.
func (s *Scan) ExpectsNode(class *affinityclass.Class) (advise.Advice, bool) {
	growth := s.diagnosis.GrowthOfClass(class)
	return advise.OfClassGrowth(class, growth, s.admitted.Cluster.Nodes()), growth.Expected
}

// NodePoolsFor returns the node pools that may add a node for an admitted Pod that fits nowhere. scanned is the Pod or
// workload of the scan that it stands for, and zero for a new one. NodePoolsFor reads volumes with the context of the
// scan, and is not safe for concurrent use.
func (s *Scan) NodePoolsFor(pod *corev1.Pod, scanned inventory.Object) []string {
	return s.diagnosis.NodePoolsFor(pod, scanned)
}
