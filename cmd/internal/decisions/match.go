package decisions

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// This file repeats the comparison that the mutating replay policy makes in CEL.
// test/integration/availability/failstatic checks that the two agree.

// Replays reports whether the policies would find a decision for a new Pod, as built-in admission and
// other webhooks leave it. The Pod must have an owner, and no nodeName or binary affinity.
func (s *Spec) Replays(pod *corev1.Pod) bool {
	return slices.ContainsFunc(s.Owners[pod.OwnerReferences[0].UID], func(d *Decision) bool {
		return d.matchesMetadata(pod) && d.matchesSpec(pod)
	})
}

// matchesMetadata reports whether the Pod has the labels, class and owners for which the decision was made.
func (d *Decision) matchesMetadata(pod *corev1.Pod) bool {
	for _, key := range submittedLabels {
		if firstValue(key, pod.Labels) != firstValue(key, d.Labels) {
			return false
		}
	}

	for _, key := range applicationLabels {
		actual := firstValue(key, pod.Labels)
		_, decisionAddsLabel := d.AddLabels[key]
		if !actual.found && decisionAddsLabel {
			continue
		}

		// A replay never overwrites a label, so the Pod must already have the value that the decision would add. If
		// the decision adds none, the label must be as it was in the Pod for which the decision was made.
		expected := firstValue(key, d.AddLabels, d.Labels)
		if actual != expected {
			return false
		}
	}

	return pod.Annotations[policy.ClassAnnotation] == d.Class && equality.Semantic.DeepEqual(pod.OwnerReferences, d.OwnerReferences)
}

// labelValue distinguishes a missing label from one with an empty value.
type labelValue struct {
	value string
	found bool
}

// firstValue returns the value of a key in the first set of labels that has it.
func firstValue(key string, sets ...map[string]string) labelValue {
	for _, set := range sets {
		if value, found := set[key]; found {
			return labelValue{value, true}
		}
	}
	return labelValue{}
}

// matchesSpec reports whether each placement field of the Pod is as it was before the decision. In a Pod
// with an injection record, each may instead be as it is after the decision, because a class that was
// injected into the template is already in some fields.
func (d *Decision) matchesSpec(pod *corev1.Pod) bool {
	accepted := []Placement{d.Before}
	if _, injected := pod.Annotations[affinityclass.InjectedAnnotation]; injected {
		accepted = append(accepted, d.After)
	}

	placement := placementOf(&pod.Spec)
	var sameSelector, sameAffinity, sameTolerations bool
	for _, candidate := range accepted {
		sameSelector = sameSelector || equality.Semantic.DeepEqual(placement.NodeSelector, candidate.NodeSelector)
		sameAffinity = sameAffinity || equality.Semantic.DeepEqual(placement.NodeAffinity, candidate.NodeAffinity)
		sameTolerations = sameTolerations || d.matchesTolerations(&pod.Spec, candidate.Tolerations)
	}

	sameSpread := slices.EqualFunc(pod.Spec.TopologySpreadConstraints, d.SpreadKeys, func(c corev1.TopologySpreadConstraint, key string) bool {
		return c.TopologyKey == key
	})
	return sameSelector && sameAffinity && sameTolerations && sameSpread
}

// matchesTolerations reports whether the Pod has all the wanted tolerations, and no others that would change the result
// of the replay.
func (d *Decision) matchesTolerations(spec *corev1.PodSpec, wanted []corev1.Toleration) bool {
	for _, toleration := range wanted {
		if !containsToleration(spec.Tolerations, toleration) {
			return false
		}
	}

	for _, toleration := range spec.Tolerations {
		// The decision was made from a stored Pod. After that Pod's injection, the RuntimeClass admission plugin dropped
		// each toleration that an equal or wider one covers. A new Pod still has such a toleration, so ignore it.
		isRedundant := spec.RuntimeClassName != nil && slices.ContainsFunc(d.After.Tolerations, func(wider corev1.Toleration) bool {
			coversKey := wider.Key == "" || wider.Key == toleration.Key
			coversEffect := wider.Effect == "" || wider.Effect == toleration.Effect
			coversValue := wider.Operator == corev1.TolerationOpExists || wider.Value == toleration.Value
			return coversKey && coversEffect && coversValue
		})
		if !isRedundant && !containsToleration(wanted, toleration) {
			return false
		}
	}
	return true
}

func containsToleration(all []corev1.Toleration, wanted corev1.Toleration) bool {
	return slices.ContainsFunc(all, func(t corev1.Toleration) bool { return equality.Semantic.DeepEqual(t, wanted) })
}
