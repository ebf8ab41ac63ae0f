package review

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
)

// Restore returns the patch for an update that drops what was injected into the stored Pod or template.
// Applying an unchanged manifest does that, because it replaces whole lists and maps, and the API
// server would reject the change. Restore only copies from the stored object, and needs no policy.
func Restore(pod, old *Pod) []PatchOp {
	restored := *pod
	if record := affinityclass.RecordedInjection(old.Metadata.Annotations); record != nil {
		original := *old
		original.edit(record.Revert)
		restored.edit(func(updated *corev1.Pod) { restoreFields(updated, old.core(), original.core(), record) })
		if len(schedulingPatch(pod, &restored)) > 0 {
			restored.Metadata.Annotations = withEntry(pod.Metadata.Annotations, affinityclass.InjectedAnnotation, old.Metadata.Annotations[affinityclass.InjectedAnnotation])
		}
	}
	ops := schedulingPatch(pod, &restored)
	if translated, errs := binaryaffinity.Of(map[string]string{binaryaffinity.Annotation: old.Metadata.Annotations[binaryaffinity.TranslatedAnnotation]}, binaryField()); len(errs) == 0 {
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
				spec.NodeSelector = withEntry(spec.NodeSelector, key, value)
			}
		}
	}
	spec.Tolerations = restoreTolerations(spec.Tolerations, stored.Spec.Tolerations, original.Spec.Tolerations)
	if same(spec.TopologySpreadConstraints, original.Spec.TopologySpreadConstraints) {
		spec.TopologySpreadConstraints = stored.Spec.TopologySpreadConstraints
	}

	now, before, want := nodeAffinityIn(updated), nodeAffinityIn(original), nodeAffinityIn(stored)
	restored := now
	if sameTerms(now.RequiredDuringSchedulingIgnoredDuringExecution, before.RequiredDuringSchedulingIgnoredDuringExecution) {
		restored.RequiredDuringSchedulingIgnoredDuringExecution = want.RequiredDuringSchedulingIgnoredDuringExecution
	}
	if same(now.PreferredDuringSchedulingIgnoredDuringExecution, before.PreferredDuringSchedulingIgnoredDuringExecution) {
		restored.PreferredDuringSchedulingIgnoredDuringExecution = want.PreferredDuringSchedulingIgnoredDuringExecution
	}
	if !same(now, restored) {
		if spec.Affinity == nil {
			spec.Affinity = &corev1.Affinity{}
		}
		spec.Affinity.NodeAffinity = &restored // core has copied the struct
	}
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
			if k.TolerationSeconds = nil; t.TolerationSeconds != nil {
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

func nodeAffinityIn(pod *corev1.Pod) corev1.NodeAffinity {
	if pod.Spec.Affinity == nil || pod.Spec.Affinity.NodeAffinity == nil {
		return corev1.NodeAffinity{}
	}
	return *pod.Spec.Affinity.NodeAffinity
}
