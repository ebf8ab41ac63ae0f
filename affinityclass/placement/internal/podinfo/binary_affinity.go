package podinfo

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
)

// This file handles the binary affinity annotation of the Pod being placed. The annotation holds
// rules about the tags of other Pods on a node, and admission translates it into Pod affinity
// terms.

// isBinaryTranslation reports whether a term is the translation of the Pod's binary affinity. Such
// terms are evaluated as binary affinity and must not be evaluated again as ordinary terms.
func (r *PodInfo) isBinaryTranslation(t rawTerm) bool {
	required, preferred := binaryaffinity.RequireWith, binaryaffinity.PreferWith
	isAntiAffinity := !t.near
	if isAntiAffinity {
		required, preferred = binaryaffinity.RequireWithout, binaryaffinity.PreferWithout
	}

	// Own and OwnPreferred report whether the term is the translation of one of the tags under that keyword.
	isRequired := t.weight == 0
	if isRequired {
		return r.Binary.Own(required, t.PodAffinityTerm)
	}
	absoluteWeight := int32(max(t.weight, -t.weight)) // a rawTerm negates the weight of an anti-affinity term
	return r.Binary.OwnPreferred(preferred, &v1.WeightedPodAffinityTerm{Weight: absoluteWeight, PodAffinityTerm: *t.PodAffinityTerm})
}

// binaryTerms returns the terms that admission adds for the Pod's binary affinity. They are always
// valid.
func (r *PodInfo) binaryTerms(object *v1.Pod) []*Term {
	if r.Binary.Empty() {
		return nil
	}

	translated := binaryaffinity.Translate(r.Binary, nil) // with no existing affinity, it returns all terms
	terms, _ := PodTerms(&v1.Affinity{
		PodAffinity: &v1.PodAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution:  translated.RequiredAffinity,
			PreferredDuringSchedulingIgnoredDuringExecution: translated.PreferredAffinity,
		},
		PodAntiAffinity: &v1.PodAntiAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution:  translated.RequiredAntiAffinity,
			PreferredDuringSchedulingIgnoredDuringExecution: translated.PreferredAntiAffinity,
		},
	}, object.Namespace)
	return terms
}

// flagMixedAffinity marks a Pod that has both required Pod affinity and require_with_tag as
// unmodelled. kube-scheduler needs one Pod to match all those terms, but the filters here evaluate
// the two kinds separately.
func (r *PodInfo) flagMixedAffinity() {
	if len(r.RequiredAffinity) > 0 && len(r.Binary.RequireWith) > 0 {
		r.Unmodelled = append(r.Unmodelled, "pod affinity beside require_with_tag")
		slices.Sort(r.Unmodelled)
	}
}

// Requester returns the request's identity for binary affinity. A generated name is left out so that it
// cannot match an existing Pod.
func (r *PodInfo) Requester() binaryaffinity.Requester {
	requester := binaryaffinity.Requester{Namespace: r.Object.Namespace, Name: r.Object.Name, UID: string(r.UID)}
	if r.Generated {
		requester.Name = ""
	}
	return requester
}
