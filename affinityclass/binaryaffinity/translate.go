package binaryaffinity

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// This file translates the binary affinity annotation (rules about the tags of other Pods on a
// node) into the Pod affinity terms that kube-scheduler enforces.
//
// Each tag becomes one term. For example, require_with_tag db becomes a required Pod affinity term on the
// hostname that selects the Pods with the label tag.affinity.cozystack.io/db. A Pod may already have some of
// the terms. Three functions compare the annotation with them:
//
//   - Translate returns the terms that the Pod lacks.
//   - Missing returns the requirements that have no term yet.
//   - Bound returns the requirements that already have one.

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
	translated := translatedPart(v, affinity)
	// translated follows the Pod's terms, which may be in any order and may repeat a tag.
	return Value{RequireWith: translated.RequireWith, RequireWithout: translated.RequireWithout}.normalize()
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

// PreferredWeight is the weight of every preferred term that Translate creates. It is the maximum
// that the API allows. All terms share it because binary affinity has no weights.
const PreferredWeight = 100

// TranslatedAnnotation records the translated binary affinity rules.
//
// The server translates them into Kubernetes affinity terms.
//
// Type: annotation. On: Pod. Set by: server.
//
//reference:table pod-keys
const TranslatedAnnotation = "affinity.cozystack.io/translated"

// termForTag returns a term that matches Pods with the tag in the same namespace and on the same
// host.
func termForTag(tag string) v1.PodAffinityTerm {
	return v1.PodAffinityTerm{
		LabelSelector: &metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{
			{Key: TagPrefix + tag, Operator: metav1.LabelSelectorOpExists},
		}},
		TopologyKey: v1.LabelHostname,
	}
}

// tagOfTerm is the inverse of termForTag. It returns "" for any other term, including one that
// selects more or fewer Pods.
func tagOfTerm(t *v1.PodAffinityTerm) string {
	if t.TopologyKey != v1.LabelHostname || len(t.Namespaces) > 0 || t.NamespaceSelector != nil ||
		len(t.MatchLabelKeys) > 0 || len(t.MismatchLabelKeys) > 0 {
		return ""
	}

	selector := t.LabelSelector
	if selector == nil || len(selector.MatchLabels) > 0 || len(selector.MatchExpressions) != 1 {
		return ""
	}

	requirement := selector.MatchExpressions[0]
	tag, found := strings.CutPrefix(requirement.Key, TagPrefix)
	if !found || requirement.Operator != metav1.LabelSelectorOpExists || len(requirement.Values) > 0 {
		return ""
	}
	return tag
}

// Own reports whether a required term is the translation of one of v's tags. Pass RequireWith for
// an affinity term and RequireWithout for an anti-affinity term. An identical term that the user
// wrote also counts, because it has the same effect.
func (v Value) Own(word Word, t *v1.PodAffinityTerm) bool {
	isRequirement := word == RequireWith || word == RequireWithout
	return isRequirement && v.translates(word, t)
}

// OwnPreferred is like Own for a preferred term, with PreferWith or PreferWithout.
func (v Value) OwnPreferred(word Word, t *v1.WeightedPodAffinityTerm) bool {
	isPreference := word == PreferWith || word == PreferWithout
	return isPreference && t.Weight == PreferredWeight && v.translates(word, &t.PodAffinityTerm)
}

func (v Value) translates(word Word, t *v1.PodAffinityTerm) bool {
	tag := tagOfTerm(t)
	return tag != "" && slices.Contains(v.Tags(word), tag)
}

// untranslatedPart returns the part of v that has no corresponding term in affinity.
func untranslatedPart(v Value, affinity *v1.Affinity) Value {
	translated := translatedPart(v, affinity)
	var out Value
	for _, word := range Words() {
		for _, tag := range v.Tags(word) {
			if !slices.Contains(translated.Tags(word), tag) {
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
