package binaryaffinity

import (
	v1 "k8s.io/api/core/v1"
)

// Terms holds the Pod affinity terms to append to a Pod, grouped by the list they belong in.
type Terms struct {
	RequiredAffinity      []v1.PodAffinityTerm
	RequiredAntiAffinity  []v1.PodAffinityTerm
	PreferredAffinity     []v1.WeightedPodAffinityTerm
	PreferredAntiAffinity []v1.WeightedPodAffinityTerm
}

// Empty reports whether there are no terms to append.
func (t Terms) Empty() bool {
	return len(t.RequiredAffinity)+len(t.RequiredAntiAffinity)+len(t.PreferredAffinity)+len(t.PreferredAntiAffinity) == 0
}

// Translate returns the terms for v that are missing from affinity, which may be nil. The order of
// existing terms does not matter, so translating a Pod twice adds no duplicates.
func Translate(v Value, affinity *v1.Affinity) Terms {
	missing := untranslatedPart(v, affinity)
	return Terms{
		RequiredAffinity:      requiredTerms(missing.RequireWith),
		RequiredAntiAffinity:  requiredTerms(missing.RequireWithout),
		PreferredAffinity:     preferredTerms(missing.PreferWith),
		PreferredAntiAffinity: preferredTerms(missing.PreferWithout),
	}
}

// Missing returns the requirements of v that have no required term in affinity. kube-scheduler
// would not enforce them.
func Missing(v Value, affinity *v1.Affinity) Value {
	missing := untranslatedPart(v, affinity)
	return Value{RequireWith: missing.RequireWith, RequireWithout: missing.RequireWithout}
}

// Bound returns the requirements of v that have a required term in affinity. kube-scheduler
// enforces those terms even if the annotation changes later.
func Bound(v Value, affinity *v1.Affinity) Value {
	there := translatedPart(v, affinity)
	return Value{RequireWith: there.RequireWith, RequireWithout: there.RequireWithout}.normalize()
}

// Append returns affinity with the terms added after the existing ones, as a patch would add them.
// The argument may be nil and is not modified.
func (t Terms) Append(affinity *v1.Affinity) *v1.Affinity {
	if t.Empty() {
		return affinity
	}
	out := affinity.DeepCopy()
	if out == nil {
		out = &v1.Affinity{}
	}
	if len(t.RequiredAffinity)+len(t.PreferredAffinity) > 0 {
		if out.PodAffinity == nil {
			out.PodAffinity = &v1.PodAffinity{}
		}
		appendTo(&out.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution, t.RequiredAffinity)
		appendTo(&out.PodAffinity.PreferredDuringSchedulingIgnoredDuringExecution, t.PreferredAffinity)
	}
	if len(t.RequiredAntiAffinity)+len(t.PreferredAntiAffinity) > 0 {
		if out.PodAntiAffinity == nil {
			out.PodAntiAffinity = &v1.PodAntiAffinity{}
		}
		appendTo(&out.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution, t.RequiredAntiAffinity)
		appendTo(&out.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution, t.PreferredAntiAffinity)
	}
	return out
}

func appendTo[T any](list *[]T, more []T) { *list = append(*list, more...) }

func requiredTerms(tags []string) (terms []v1.PodAffinityTerm) {
	for _, tag := range tags {
		terms = append(terms, termForTag(tag))
	}
	return terms
}

func preferredTerms(tags []string) (terms []v1.WeightedPodAffinityTerm) {
	for _, tag := range tags {
		terms = append(terms, v1.WeightedPodAffinityTerm{Weight: PreferredWeight, PodAffinityTerm: termForTag(tag)})
	}
	return terms
}
