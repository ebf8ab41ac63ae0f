package filter

import (
	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// UnmodelledOSChoice is the entry that this plugin can add to Preview.Unmodelled.
const UnmodelledOSChoice = "whether the scheduler picks a node with another OS"

// nodeOS implements the kubelet's check of spec.os.name. kube-scheduler ignores that field, so it can
// choose a node whose kubelet rejects the Pod. A node without the OS label passes.
// Source: rejectPodAdmissionBasedOnOSField of k8s.io/kubernetes/pkg/kubelet/lifecycle, v1.37.2.
type nodeOS struct {
	name   string
	reason *Reason
}

func (f *nodeOS) PreFilter(c *cluster.Cycle, nodes []*cluster.NodeInfo) bool {
	f.name = string(c.Pod.Pod.Spec.OS.Name)
	f.reason = &Reason{Term: "spec.os.name", Rule: "its kubelet rejects Pods with spec.os.name " + f.name}
	if rejectsOnlySome(c, f.Filter, nodes) {
		c.Unsure(UnmodelledOSChoice)
	}
	return true
}

func (f *nodeOS) Filter(n *cluster.NodeInfo) *Reason {
	if name, labelled := n.Node.Labels[v1.LabelOSStable]; labelled && name != f.name {
		return f.reason
	}
	return nil
}
