package inject

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/lookup"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// This file decides what is removed from a Pod before its classes are injected again.

// earlierInjection returns the part of the Pod's record that may be removed, or nil.
//
// A record of the second format does not say which requirements were added, which is needed if the terms were
// edited since. Injecting its classes again gives that information, unless they have changed.
func earlierInjection(d *gather.Description) *affinityclass.Injection {
	record := d.Record
	if hasRecordOfDaemonSet(d) {
		// The controller has replaced the terms with the name of a node, which it chose with these tolerations.
		removable := *record
		removable.NodeAffinity, removable.Tolerations = nil, nil
		return &removable
	}
	if record == nil || record.NodeAffinity == nil || record.Requirements != nil {
		return record
	}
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
// own record names its node, or is of the first format.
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

func setRequired(pod *corev1.Pod, terms *corev1.NodeSelector) {
	change := affinityclass.Injection{NodeAffinity: &affinityclass.AffinityChange{After: terms}}
	change.Apply(pod)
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

	reverted := *submitted
	decoded.Edit(&reverted, record.Revert)
	own := decoded.Required(&decoded.Pod{Spec: manifest.Spec})
	losesOwn := extends(decoded.Required(submitted), own) && !extends(decoded.Required(&reverted), own)
	if losesOwn || decoded.SameTerms(decoded.Required(submitted), own) {
		ours.NodeAffinity = nil
	}
	return &ours
}

// maxComparedRequirements limits the work of comparing two node selectors that a tenant wrote.
const maxComparedRequirements = 256

// extends reports whether each term has all the requirements of some term of base. Nil stands for all nodes.
func extends(terms, base *corev1.NodeSelector) bool {
	switch {
	case base == nil || decoded.SameTerms(terms, base):
		return true
	case terms == nil || isLarge(terms) || isLarge(base):
		return false
	}
	for _, term := range terms.NodeSelectorTerms {
		if !slices.ContainsFunc(base.NodeSelectorTerms, func(other corev1.NodeSelectorTerm) bool { return hasAll(term, other) }) {
			return false
		}
	}
	return true
}

func isLarge(terms *corev1.NodeSelector) bool {
	size := 0
	for _, term := range terms.NodeSelectorTerms {
		size += 1 + len(term.MatchExpressions) + len(term.MatchFields)
	}
	return size > maxComparedRequirements
}

func hasAll(term, other corev1.NodeSelectorTerm) bool {
	return len(missingRequirements(term.MatchExpressions, other.MatchExpressions))+len(missingRequirements(term.MatchFields, other.MatchFields)) == 0
}

// missingRequirements returns the wanted requirements that have lacks.
func missingRequirements(have, wanted []corev1.NodeSelectorRequirement) []corev1.NodeSelectorRequirement {
	return slices.DeleteFunc(slices.Clone(wanted), func(w corev1.NodeSelectorRequirement) bool {
		return slices.ContainsFunc(have, func(r corev1.NodeSelectorRequirement) bool {
			return r.Key == w.Key && equality.Semantic.DeepEqual(r, w)
		})
	})
}
