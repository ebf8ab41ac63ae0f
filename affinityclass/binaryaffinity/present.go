package binaryaffinity

import (
	"slices"

	v1 "k8s.io/api/core/v1"
)

// untranslatedPart returns the part of v that has no corresponding term in affinity.
func untranslatedPart(v Value, affinity *v1.Affinity) Value {
	there := translatedPart(v, affinity)
	var out Value
	for _, word := range Words() {
		for _, tag := range v.Tags(word) {
			if !slices.Contains(there.Tags(word), tag) {
				*out.list(word) = append(*out.list(word), tag)
			}
		}
	}
	return out
}

// translatedPart returns the part of v that already has corresponding terms in affinity.
func translatedPart(v Value, affinity *v1.Affinity) (out Value) {
	if affinity == nil {
		return out
	}
	if with := affinity.PodAffinity; with != nil {
		out.RequireWith = v.requiredIn(RequireWith, with.RequiredDuringSchedulingIgnoredDuringExecution)
		out.PreferWith = v.preferredIn(PreferWith, with.PreferredDuringSchedulingIgnoredDuringExecution)
	}
	if without := affinity.PodAntiAffinity; without != nil {
		out.RequireWithout = v.requiredIn(RequireWithout, without.RequiredDuringSchedulingIgnoredDuringExecution)
		out.PreferWithout = v.preferredIn(PreferWithout, without.PreferredDuringSchedulingIgnoredDuringExecution)
	}
	return out
}

func (v Value) requiredIn(word Word, terms []v1.PodAffinityTerm) (tags []string) {
	for i := range terms {
		if v.Own(word, &terms[i]) {
			tags = append(tags, tagOfTerm(&terms[i]))
		}
	}
	return tags
}

func (v Value) preferredIn(word Word, terms []v1.WeightedPodAffinityTerm) (tags []string) {
	for i := range terms {
		if v.OwnPreferred(word, &terms[i]) {
			tags = append(tags, tagOfTerm(&terms[i].PodAffinityTerm))
		}
	}
	return tags
}
