package inject

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// This file finds what a Pod says about where it runs. TestDefaultClass_ClassifiesEverySchedulingField in package
// review lists each field that affects scheduling, including those that do not count here.

// asksOfNodes reports whether the Pod says anything for which it may need a node outside its default.
func asksOfNodes(d *gather.Description) bool {
	spec := &d.Pod.Spec
	switch {
	case selectsNodes(&d.Pod), decide.HasCustomToleration(spec.Tolerations):
		return true
	case len(spec.Claims) > 0, len(spec.ResourceClaims) > 0, constraintTie(d) != "":
		return true // a volume, a device or another Pod may tie it to a topology domain
	case spec.HasOtherScheduler(), isQueued(d):
		return true // another program chooses its nodes
	case decoded.IsOperatorResource(d.Template):
		return true // an operator's resource does not show the volumes of its Pods, and most have some
	case d.Kind == gather.StoredPod && d.Record != nil && len(d.Record.Classes) == 0 && len(d.Record.Preferred) > 0:
		return true // it only preferred its default, perhaps because of scheduling gates that it has lost since
	}

	// This comes last, because it may have to decode the containers.
	return d.Devices != nil && len(d.Devices()) > 0
}

// selectsNodes reports whether the Pod has a node selector or required node affinity. A selector for Linux does not
// count, because many charts have one.
func selectsNodes(pod *decoded.Pod) bool {
	for key, value := range pod.Spec.NodeSelector {
		if key != corev1.LabelOSStable || value != string(corev1.Linux) {
			return true
		}
	}
	return decoded.Required(pod) != nil
}

// prefersNodes reports whether the Pod has preferred node affinity.
func prefersNodes(d *gather.Description) bool {
	affinity := d.Pod.Spec.Affinity
	return affinity != nil && affinity.NodeAffinity != nil && len(affinity.NodeAffinity.Preferred) > 0
}

// isQueued reports whether the Pod or one of its owners names a Kueue queue.
func isQueued(d *gather.Description) bool {
	namesQueue := func(owner *lineage.Object) bool { return owner.Labels[decoded.KueueQueueLabel] != "" }
	for _, chain := range d.Owners.Workloads {
		if slices.ContainsFunc(chain.Owners, namesQueue) {
			return true
		}
	}
	return d.Pod.Metadata.Labels[decoded.KueueQueueLabel] != ""
}
