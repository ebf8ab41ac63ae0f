package inject

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// relaxSpread turns the injected DoNotSchedule constraints into ScheduleAnyway if something else, such as a volume,
// may tie the Pod to one topology domain. Two hard rules that disagree would leave the Pod Pending. It edits
// injection in place, and records the responsible field in SpreadRelaxedBy.
func relaxSpread(d *gather.Description, injection *affinityclass.Injection) {
	isHard := func(c corev1.TopologySpreadConstraint) bool { return c.WhenUnsatisfiable == corev1.DoNotSchedule }
	if injection == nil || !slices.ContainsFunc(injection.TopologySpread, isHard) {
		return
	}

	injection.SpreadRelaxedBy = domainTie(d)
	if injection.SpreadRelaxedBy == "" {
		return
	}

	for i := range injection.TopologySpread {
		constraint := &injection.TopologySpread[i]
		constraint.WhenUnsatisfiable = corev1.ScheduleAnyway
		constraint.MinDomains = nil // minDomains is valid only with DoNotSchedule
	}
}

// domainTie returns a field that may tie the Pod to a domain, or "".
func domainTie(d *gather.Description) string {
	if field := constraintTie(d); field != "" {
		return field
	}
	if !volumesFollowPod(d) {
		return "spec.volumes"
	}
	return ""
}

// constraintTie is like domainTie, but ignores the Pod's volumes, so it needs no API read.
func constraintTie(d *gather.Description) string {
	if field := d.Pod.Spec.DomainTie(); field != "" {
		return field
	}

	// Required binary affinity ties the Pod too. Its affinity terms are not in the spec yet, so test the annotation.
	binary := d.Binary.Value
	if len(binary.RequireWith) > 0 || len(binary.RequireWithout) > 0 {
		return "metadata.annotations[" + binaryaffinity.Annotation + "]"
	}
	return ""
}

// volumesFollowPod reports whether the Pod's volumes will be created wherever it is scheduled. That needs each
// claim to be unbound, and to belong to this Pod alone: the first Pod of a shared claim decides for all others.
func volumesFollowPod(d *gather.Description) bool {
	for _, volume := range d.Pod.Spec.Claims {
		if !decoded.IsOwnClaim(volume.Claim.Name, &d.Pod, d.Template) {
			return false
		}
	}
	if d.Lookups.Volumes == nil { // the Pod has no claims, or this reviewer reads no volumes and assumes that none is bound
		return true
	}
	bound, err := d.Lookups.Volumes()
	return err == nil && len(bound) == 0
}

// recordedPeers returns the labels that select a Pod's peers, which are the Pods that it is spread against. Injection
// normally derives them from the Pod's controller. A copied or restored Pod has no controller, so they come from the
// record of its earlier injection.
//
// It returns nil if the Pod has a controller, if the record has no such labels, or if the Pod no longer has them.
func recordedPeers(pod *decoded.Pod, record *affinityclass.Injection) map[string]string {
	if record == nil || record.Workload == "" || len(record.TopologySpread) == 0 {
		return nil
	}
	if slices.ContainsFunc(pod.Metadata.OwnerReferences, lineage.IsController) {
		return nil
	}

	selector := record.TopologySpread[0].LabelSelector
	if selector == nil || selector.MatchLabels[affinityclass.WorkloadLabel] != record.Workload {
		return nil
	}
	if !labels.SelectorFromValidatedSet(selector.MatchLabels).Matches(labels.Set(pod.Metadata.Labels)) {
		return nil
	}
	return maps.Clone(selector.MatchLabels)
}

// additionsWithPeers is like Description.Additions for a Pod that spreads with the given peers, if there are any.
func additionsWithPeers(d *gather.Description, classes []*affinityclass.Class, peers map[string]string) (*affinityclass.Injection, error) {
	if peers == nil {
		return d.Additions(classes)
	}

	// recordedPeers saw the Pod as it was submitted. d is that Pod with its earlier injection reverted, which removed
	// the workload label. Put the label back: a Pod with neither the label nor a controller gets no spread.
	workload := peers[affinityclass.WorkloadLabel]
	labelled := d.Pod
	labelled.Metadata.Labels = decoded.WithEntry(labelled.Metadata.Labels, affinityclass.WorkloadLabel, workload)
	added, err := d.WithPod(labelled, d.Record).Additions(classes)
	if added == nil { // there is nothing to add, or the Pod contradicts its classes
		return nil, err
	}

	// Additions selects Pods by the workload label alone. Select by peers instead, which may also include the revision.
	for i := range added.TopologySpread {
		added.TopologySpread[i].LabelSelector = &metav1.LabelSelector{MatchLabels: peers}
	}

	// Additions saw the label that we put back, and so left Workload empty. That label is only on our copy of the Pod.
	// Set Workload, so that the injection adds the label to the real Pod.
	if len(added.TopologySpread) > 0 {
		added.Workload = workload
	}
	return added, nil
}
