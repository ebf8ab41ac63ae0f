package binaryaffinity

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// PreferredWeight is the weight of every preferred term that Translate creates. It is the maximum
// that the API allows. All terms share it because binary affinity has no weights.
const PreferredWeight = 100

// TranslatedAnnotation records on a Pod the value whose terms the webhook added.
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
	s := t.LabelSelector
	if s == nil || len(s.MatchLabels) > 0 || len(s.MatchExpressions) != 1 {
		return ""
	}
	e := s.MatchExpressions[0]
	tag, found := strings.CutPrefix(e.Key, TagPrefix)
	if !found || e.Operator != metav1.LabelSelectorOpExists || len(e.Values) > 0 {
		return ""
	}
	return tag
}

// Own reports whether a required term is the translation of one of v's tags. Pass RequireWith for
// an affinity term and RequireWithout for an anti-affinity term. An identical term that the user
// wrote also counts, because it has the same effect.
func (v Value) Own(word Word, t *v1.PodAffinityTerm) bool {
	return (word == RequireWith || word == RequireWithout) && v.translates(word, t)
}

// OwnPreferred is like Own for a preferred term, with PreferWith or PreferWithout.
func (v Value) OwnPreferred(word Word, t *v1.WeightedPodAffinityTerm) bool {
	return (word == PreferWith || word == PreferWithout) && t.Weight == PreferredWeight &&
		v.translates(word, &t.PodAffinityTerm)
}

func (v Value) translates(word Word, t *v1.PodAffinityTerm) bool {
	tag := tagOfTerm(t)
	return tag != "" && slices.Contains(v.Tags(word), tag)
}
