package inject

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file finds what a Pod says about where it runs. TestDefaultClass_ClassifiesEverySchedulingField in package
// review lists each field that affects scheduling, including those that do not count here.

// fieldAboutNodes returns the first field for which the Pod may need a node outside its default, or "".
func fieldAboutNodes(d *gather.Description) string {
	spec := &d.Pod.Spec
	switch {
	case hasNodeSelector(&d.Pod):
		return affinityclass.NodeSelectorField
	case d.Pod.Spec.RequiredNodeAffinity() != nil:
		return "spec.affinity.nodeAffinity"
	case decide.HasCustomToleration(spec.Tolerations):
		return affinityclass.TolerationsField

	// A volume, a device or another Pod may tie it to a topology domain.
	case len(spec.Claims) > 0:
		return "spec.volumes"
	case len(spec.ResourceClaims) > 0:
		return "spec.resourceClaims"
	case constraintTie(d) != "":
		return constraintTie(d)

	// Another program chooses its nodes.
	case spec.HasOtherScheduler():
		return "spec.schedulerName"
	case isQueued(d):
		return "metadata.labels[" + decoded.KueueQueueLabel + "]"

	// This comes last, because it may have to decode the containers.
	case d.Devices != nil && len(d.Devices()) > 0:
		return "spec.containers[*].resources"
	}
	return ""
}

// mayHideNeeds reports whether the real Pod may have such a field although the request does not show one. An operator's
// resource does not show the volumes of its Pods, and most have some. A stored Pod may have lost its scheduling gates.
func mayHideNeeds(d *gather.Description) bool {
	onlyPreferredDefault := d.Kind == gather.StoredPod && d.Record != nil && len(d.Record.Classes) == 0 && len(d.Record.Preferred) > 0
	return d.Template.IsOperatorResource() || onlyPreferredDefault
}

// hasNodeSelector reports whether the Pod has a node selector. A selector for Linux does not count, because many charts
// have one.
func hasNodeSelector(pod *decoded.Pod) bool {
	for key, value := range pod.Spec.NodeSelector {
		if key != corev1.LabelOSStable || value != string(corev1.Linux) {
			return true
		}
	}
	return false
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
