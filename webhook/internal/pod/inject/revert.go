package inject

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/lookup"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// This file decides what is removed from a Pod before its classes are injected again. For example, a Pod is copied
// from one of class "a", and now names class "b":
//
//	submitted  nodeSelector: {disk: ssd, zone: a}   record: nodeSelector {zone: a}
//	reverted   nodeSelector: {disk: ssd}
//	injected   nodeSelector: {disk: ssd, zone: b}   record: nodeSelector {zone: b}
//
// Injection.Revert removes what a record lists. The functions here first take out of the record whatever must stay.

// earlierInjection returns the part of the Pod's record that may be removed, or nil.
func earlierInjection(d *gather.Description) *affinityclass.Injection {
	record := d.Record
	if hasRecordOfDaemonSet(d) {
		// The controller has replaced the terms with the name of a node, which it chose with these tolerations.
		removable := *record
		removable.NodeAffinity = nil
		removable.Tolerations = nil
		return &removable
	}

	lacksRequirements := record != nil && record.NodeAffinity != nil && record.Requirements == nil
	if !lacksRequirements {
		return record
	}

	// A record of an older format says that node affinity was added, but not which requirements. Revert needs
	// those if the terms were edited since. Injecting its classes again recovers them. If the digest then differs, the
	// classes have changed, and the record is used as it is.
	original := decoded.Core(&d.Pod)
	record.Revert(original)
	setRequired(original, record.NodeAffinity.Before)
	again, _ := affinityclass.Inject(original, lookup.ExistingClasses(d.Policy, record.Classes)...) // nil on error
	if again == nil || again.NodeAffinity == nil || again.NodeAffinity.Digest != record.NodeAffinity.Digest {
		return record
	}

	completed := *record
	completed.Requirements = again.Requirements
	return &completed
}

// hasRecordOfDaemonSet reports whether the Pod of a DaemonSet still has the record of its template. The Pod's
// own record names its node, or is of the first format, which has no Sources. Only a stored Pod can have that format.
func hasRecordOfDaemonSet(d *gather.Description) bool {
	isPinnedPod := d.Template == nil && d.IsDaemonSetPod() && d.PinnedNode != ""
	if !isPinnedPod || d.Record == nil || d.Record.Node != "" {
		return false
	}
	return d.Kind != gather.StoredPod || d.Record.Sources != nil
}

// changesSelectableLabel reports whether a new Pod would lose a workload label on which its controller may
// select. That happens if the template was copied from an injected Pod. A controller that does not see its
// Pods creates more without end.
func changesSelectableLabel(d *gather.Description, planned *decoded.Pod) bool {
	hasController := d.Template != nil || d.Controller() != nil
	if !hasController || d.Kind == gather.StoredPod {
		return false
	}
	value, labelled := d.Pod.Metadata.Labels[affinityclass.WorkloadLabel]
	return labelled && planned.Metadata.Labels[affinityclass.WorkloadLabel] != value
}

// withoutLabel returns an injection whose removal keeps the workload label.
func withoutLabel(record *affinityclass.Injection) *affinityclass.Injection {
	if record == nil {
		return nil
	}
	rest := *record
	rest.Workload = ""
	return &rest
}

// withoutManifest returns the part of an earlier injection that the manifest of a template does not set itself.
func withoutManifest(record *affinityclass.Injection, submitted *decoded.Pod, manifest *decoded.Manifest) *affinityclass.Injection {
	if record == nil || manifest == nil {
		return record
	}

	ours := *record
	ours.NodeSelector = map[string]string{}
	for key, value := range record.NodeSelector {
		if own, set := manifest.NodeSelector[key]; !set || own != value {
			ours.NodeSelector[key] = value
		}
	}
	ours.Tolerations = slices.DeleteFunc(slices.Clone(record.Tolerations), func(added corev1.Toleration) bool {
		return slices.ContainsFunc(manifest.Tolerations, func(own corev1.Toleration) bool { return own.MatchToleration(&added) })
	})

	// Keep the node affinity if it is that of the manifest, or if reverting it would remove one of the manifest's
	// requirements.
	reverted := *submitted
	decoded.Edit(&reverted, record.Revert)
	own := decoded.Required(&decoded.Pod{Spec: manifest.Spec})
	losesOwn := extends(decoded.Required(submitted), own) && !extends(decoded.Required(&reverted), own)
	if losesOwn || decoded.SameTerms(decoded.Required(submitted), own) {
		ours.NodeAffinity = nil
	}
	return &ours
}
