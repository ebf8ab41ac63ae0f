package inject

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
)

// Restore returns the patch for an update that drops what was injected into the stored Pod or template.
// Applying an unchanged manifest does that, because it replaces whole lists and maps, and the API
// server would reject the change. A Pod with scheduling gates may also add requirements to its
// terms. Restore only copies from the stored object, and needs no policy.
func Restore(pod, old *decoded.Pod) []patch.Op {
	restored := *pod
	if record := affinityclass.RecordedInjection(old.Metadata.Annotations); record != nil {
		original := *old
		decoded.Edit(&original, record.Revert)
		decoded.Edit(&restored, func(updated *corev1.Pod) { restoreFields(updated, decoded.Core(old), decoded.Core(&original), record) })
		terms := extendStoredTerms(decoded.Required(&restored), decoded.Required(old), record)
		mayChange := len(old.Spec.SchedulingGates) > 0
		if terms != nil && (mayChange || decoded.SameTerms(terms, decoded.Required(old))) {
			decoded.Edit(&restored, func(updated *corev1.Pod) { setRequired(updated, terms) })
		}
		if len(schedulingPatch(pod, &restored)) > 0 {
			restored.Metadata.Annotations = decoded.WithEntry(pod.Metadata.Annotations, affinityclass.InjectedAnnotation, old.Metadata.Annotations[affinityclass.InjectedAnnotation])
		}
	}
	ops := schedulingPatch(pod, &restored)
	value := old.Metadata.Annotations[binaryaffinity.TranslatedAnnotation]
	translated, errs := binaryaffinity.Of(map[string]string{binaryaffinity.Annotation: value}, decoded.BinaryField())
	if len(errs) == 0 {
		ops = append(ops, appendTerms(restored.Spec.Affinity, binaryaffinity.Translate(translated.Value, restored.Spec.Affinity.ToPods()))...)
	}
	return ops
}

// restoreFields gives each field of an updated Pod its stored value, if the update sets it to what it
// was before the injection.
func restoreFields(updated, stored, original *corev1.Pod, record *affinityclass.Injection) {
	same, spec := equality.Semantic.DeepEqual, &updated.Spec
	for key := range record.NodeSelector {
		if value, had := stored.Spec.NodeSelector[key]; had {
			if _, has := spec.NodeSelector[key]; !has {
				spec.NodeSelector = decoded.WithEntry(spec.NodeSelector, key, value)
			}
		}
	}
	spec.Tolerations = restoreTolerations(spec.Tolerations, stored.Spec.Tolerations, original.Spec.Tolerations)
	if same(spec.TopologySpreadConstraints, original.Spec.TopologySpreadConstraints) {
		spec.TopologySpreadConstraints = stored.Spec.TopologySpreadConstraints
	}

	now, before, want := decoded.NodeAffinityIn(updated), decoded.NodeAffinityIn(original), decoded.NodeAffinityIn(stored)
	restored := now
	if decoded.SameTerms(now.RequiredDuringSchedulingIgnoredDuringExecution, before.RequiredDuringSchedulingIgnoredDuringExecution) {
		restored.RequiredDuringSchedulingIgnoredDuringExecution = want.RequiredDuringSchedulingIgnoredDuringExecution
	}
	if same(now.PreferredDuringSchedulingIgnoredDuringExecution, before.PreferredDuringSchedulingIgnoredDuringExecution) {
		restored.PreferredDuringSchedulingIgnoredDuringExecution = want.PreferredDuringSchedulingIgnoredDuringExecution
	}
	if !same(now, restored) {
		if spec.Affinity == nil {
			spec.Affinity = &corev1.Affinity{}
		}
		spec.Affinity.NodeAffinity = &restored // decoded.Core has copied the struct
	}
}

// extendStoredTerms handles an update that has the Pod's own terms with more requirements, and not the injected
// ones. It returns the stored terms with those requirements appended, which is the only change that the API server
// accepts. The result is nil for any other update.
func extendStoredTerms(updated, stored *corev1.NodeSelector, record *affinityclass.Injection) *corev1.NodeSelector {
	change := record.NodeAffinity
	if change == nil || updated == nil || stored == nil || isLarge(updated) || isLarge(stored) || extends(updated, stored) {
		return nil
	}
	own := []corev1.NodeSelectorTerm{{}}
	if change.Before != nil {
		own = change.Before.NodeSelectorTerms
	}
	hasOrigins := len(record.Requirements) == len(stored.NodeSelectorTerms)
	if len(updated.NodeSelectorTerms) != len(own) || len(own) > 1 && !hasOrigins {
		return nil
	}
	extended := &corev1.NodeSelector{}
	for i, term := range stored.NodeSelectorTerms {
		origin := 0
		if hasOrigins {
			origin = record.Requirements[i].Term
		}
		if origin < 0 || origin >= len(own) || !hasAll(updated.NodeSelectorTerms[origin], own[origin]) {
			return nil
		}
		wanted := updated.NodeSelectorTerms[origin]
		extended.NodeSelectorTerms = append(extended.NodeSelectorTerms, corev1.NodeSelectorTerm{
			MatchExpressions: slices.Concat(term.MatchExpressions, missingRequirements(term.MatchExpressions, wanted.MatchExpressions)),
			MatchFields:      slices.Concat(term.MatchFields, missingRequirements(term.MatchFields, wanted.MatchFields)),
		})
	}
	return extended
}

// restoreTolerations returns the stored tolerations, in their order, followed by those that the update
// adds. It changes nothing if the update drops or alters one of the Pod's own, or keeps all stored ones.
func restoreTolerations(updated, stored, original []corev1.Toleration) []corev1.Toleration {
	missing := func(from, wanted []corev1.Toleration) (lacking []corev1.Toleration) {
		type key struct {
			corev1.Toleration
			limited bool
			seconds int64
		}
		keyOf := func(t corev1.Toleration) key {
			k := key{Toleration: t}
			k.TolerationSeconds = nil
			if t.TolerationSeconds != nil {
				k.limited, k.seconds = true, *t.TolerationSeconds
			}
			return k
		}
		present := make(map[key]bool, len(from))
		for _, t := range from {
			present[keyOf(t)] = true
		}
		for _, t := range wanted {
			if !present[keyOf(t)] {
				lacking = append(lacking, t)
			}
		}
		return lacking
	}
	if len(missing(updated, original)) > 0 || len(missing(updated, stored)) == 0 {
		return updated
	}
	return slices.Concat(stored, missing(slices.Concat(stored, original), updated))
}
