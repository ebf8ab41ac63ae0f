package inject

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// relaxSpread turns the injected DoNotSchedule constraints into ScheduleAnyway if something else, such as a volume,
// may tie the Pod to one topology domain. Two hard rules that disagree would leave the Pod Pending. It edits
// injection in place, and records the responsible field in SpreadRelaxedBy.
func relaxSpread(d *gather.Description, injection *affinityclass.Injection) {
	if injection == nil || !slices.ContainsFunc(injection.TopologySpread, isHard) {
		return
	}

	injection.SpreadRelaxedBy, injection.VolumesErr = domainTie(d)
	isTied := injection.SpreadRelaxedBy != ""
	// Kueue adds the selector of a flavor before it removes its gate, which may leave fewer domains than minDomains.
	mayLoseDomains := d.Gated() && isQueued(d)

	for i := range injection.TopologySpread {
		constraint := &injection.TopologySpread[i]
		if isTied {
			constraint.WhenUnsatisfiable = corev1.ScheduleAnyway
		}
		if isTied || mayLoseDomains {
			constraint.MinDomains = nil // it is valid only with DoNotSchedule
		}
	}
}

func isHard(c corev1.TopologySpreadConstraint) bool {
	return c.WhenUnsatisfiable == corev1.DoNotSchedule
}

// domainTie returns a field that may tie the Pod to a domain, or "". The error is a failed read, if that is the only
// reason for the field.
func domainTie(d *gather.Description) (string, error) {
	if field := constraintTie(d); field != "" {
		return field, nil
	}
	if mayTie, err := volumesMayTie(d); mayTie {
		return volumesField, err
	}
	return "", nil
}

// constraintTie is like domainTie, but ignores the Pod's volumes, so it needs no API read.
func constraintTie(d *gather.Description) string {
	if field := d.Pod.Spec.DomainTie(); field != "" {
		return field
	}

	// A tag that its node must have ties the Pod too. Its affinity terms are not in the spec yet, so test the annotation.
	if len(d.Binary.Value.RequireWith) > 0 {
		return "metadata.annotations[" + binaryaffinity.Annotation + "]"
	}
	return ""
}

// volumesMayTie reports whether a volume of the Pod is, or may be created, in some domains only. With true, it also
// returns the failed read because of which that cannot be ruled out, if any.
func volumesMayTie(d *gather.Description) (bool, error) {
	if d.Lookups.Volumes == nil {
		return false, nil
	}
	locations, err := d.Lookups.Volumes()
	if err != nil {
		return true, err
	}

	for i, location := range locations {
		// The first Pod of a shared claim that is not bound yet chooses the domain for all others.
		mounted := d.Pod.Spec.Claims[i]
		isOwn := mounted.Ephemeral != nil || decoded.IsOwnClaim(mounted.Claim.Name, &d.Pod, d.Template)
		othersMayChoose := !isOwn && location.Binding != volume.Placed
		if location.IsLimited() || location.Binding == volume.Independent || othersMayChoose {
			return true, nil
		}
	}
	return false, nil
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
