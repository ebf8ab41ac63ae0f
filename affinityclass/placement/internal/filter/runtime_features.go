package filter

import (
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// runtimeFeatures implements the kubelet's checks of what its container runtime supports. kube-scheduler ignores
// them, so it can choose a node that does not start the Pod. A node that reports no features passes.
// Source: for supplemental groups, rejectPodAdmissionBasedOnSupplementalGroupsPolicy of
// k8s.io/kubernetes/pkg/kubelet/lifecycle, v1.37.2.
type runtimeFeatures struct {
	strictGroups, userNamespaces, recursiveReadOnly bool
}

// runtimeFeaturesOf returns the features that a Pod needs. The Pod may be nil.
func runtimeFeaturesOf(pod *v1.Pod) (f runtimeFeatures) {
	if pod == nil {
		return f
	}

	spec := &pod.Spec
	isRecursive := func(c v1.Container) bool {
		return slices.ContainsFunc(c.VolumeMounts, func(m v1.VolumeMount) bool { return ptr.Deref(m.RecursiveReadOnly, "") == v1.RecursiveReadOnlyEnabled })
	}

	f.strictGroups = spec.SecurityContext != nil && ptr.Deref(spec.SecurityContext.SupplementalGroupsPolicy, "") == v1.SupplementalGroupsPolicyStrict
	if spec.RuntimeClassName == nil { // the handler of a RuntimeClass is not known here
		f.userNamespaces = !ptr.Deref(spec.HostUsers, true)
		f.recursiveReadOnly = slices.ContainsFunc(spec.Containers, isRecursive) || slices.ContainsFunc(spec.InitContainers, isRecursive)
	}
	return f
}

func (f runtimeFeatures) PreFilter(c *cluster.Cycle, nodes []*cluster.NodeInfo) bool {
	if rejectsOnlySome(c, f.Filter, nodes) {
		// Record that the prediction does not model this choice.
		c.Unsure("whether the scheduler picks a node whose runtime lacks a feature")
	}
	return true // never skip Filter
}

func (f runtimeFeatures) Filter(n *cluster.NodeInfo) *Reason {
	lacks := func(field string) *Reason { return &Reason{Rule: "its container runtime does not support " + field} }
	status := &n.Node.Status
	if f.strictGroups && status.Features != nil && !ptr.Deref(status.Features.SupplementalGroupsPolicy, false) {
		return lacks("supplementalGroupsPolicy: Strict")
	}
	for _, handler := range status.RuntimeHandlers {
		isDefaultHandler := handler.Name == ""
		if !isDefaultHandler || handler.Features == nil {
			continue
		}

		switch {
		case f.userNamespaces && !ptr.Deref(handler.Features.UserNamespaces, false):
			return lacks("hostUsers: false")
		case f.recursiveReadOnly && !ptr.Deref(handler.Features.RecursiveReadOnlyMounts, false):
			return lacks("recursiveReadOnly: Enabled")
		}
	}
	return nil
}

// rejectsOnlySome reports whether a filter rejects some of the nodes and accepts others. For a check that
// only the kubelet makes, the outcome then depends on the scheduler's choice. Only the nodes that the Pod selects and
// tolerates count.
func rejectsOnlySome(c *cluster.Cycle, filter func(*cluster.NodeInfo) *Reason, nodes []*cluster.NodeInfo) bool {
	rows := RunPreFilters(c, appendNodePropertyPlugins(nil), nodes)
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n *cluster.NodeInfo) bool { return FirstFailure(rows, n) != nil })
	return slices.ContainsFunc(nodes, func(n *cluster.NodeInfo) bool { return filter(n) != nil }) &&
		slices.ContainsFunc(nodes, func(n *cluster.NodeInfo) bool { return filter(n) == nil })
}
