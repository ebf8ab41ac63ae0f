package affinityclass

import (
	"cmp"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

// This file handles the deprecated beta labels for the architecture and the operating system.
//
// The kubelet gives each beta label the value of its stable one, and the node lifecycle controller restores that value
// (reconcileNodeLabels in Kubernetes v1.37). Constraints that need two different values therefore leave a Pod Pending.
//
// The controller acts only after a change, and the kubelet's flag --node-labels can override a beta label, so the two may
// differ for a moment. That is why they count as one only to find a conflict. A proof that a Pod stays inside a class, or off
// reserved nodes, treats them as unrelated labels.

// StableLabel returns kubernetes.io/arch or kubernetes.io/os for its beta form, and any other key as it is.
func StableLabel(key string) string {
	switch key {
	case "beta." + corev1.LabelArchStable:
		return corev1.LabelArchStable
	case "beta." + corev1.LabelOSStable:
		return corev1.LabelOSStable
	}
	return key
}

func isBetaLabel(key string) bool { return StableLabel(key) != key }

// hasBetaLabel reports whether a nodeSelector or the terms of a node affinity, which may be nil, use a beta label.
func hasBetaLabel(pairs map[string]string, terms *corev1.NodeSelector) bool {
	for key := range pairs {
		if isBetaLabel(key) {
			return true
		}
	}

	isBeta := func(r corev1.NodeSelectorRequirement) bool { return isBetaLabel(r.Key) }
	return terms != nil && slices.ContainsFunc(terms.NodeSelectorTerms, func(term corev1.NodeSelectorTerm) bool {
		return slices.ContainsFunc(term.MatchExpressions, isBeta)
	})
}

// withStableLabels is like nodeset.Of, but reads each beta label as its stable one.
func withStableLabels(pairs map[string]string, terms *corev1.NodeSelector) nodeset.Set {
	if !hasBetaLabel(pairs, terms) {
		return nodeset.Of(pairs, terms)
	}

	stablePairs := maps.Clone(pairs)
	for key, value := range pairs {
		if !isBetaLabel(key) {
			continue
		}
		if other, hasBoth := pairs[StableLabel(key)]; hasBoth && other != value {
			return nodeset.Union() // no node
		}
		delete(stablePairs, key)
		stablePairs[StableLabel(key)] = value
	}

	stableTerms := terms.DeepCopy()
	if stableTerms != nil {
		for _, term := range stableTerms.NodeSelectorTerms {
			for i := range term.MatchExpressions {
				term.MatchExpressions[i].Key = StableLabel(term.MatchExpressions[i].Key)
			}
		}
	}
	return nodeset.Of(stablePairs, stableTerms)
}

// ConflictsWith reports whether the Pod's constraints leave it no node of the class. Unlike Avoids, it assumes that the beta
// labels for the architecture and the operating system equal the stable ones. Do not use it to admit a Pod.
func (a *Checker) ConflictsWith(c *Class) bool {
	if a.Avoids(c) {
		return true
	}
	if c.stableNodes == nil && !hasBetaLabel(a.pod.NodeSelector, a.pod.RequiredNodeAffinity()) {
		return false
	}

	if a.conflicts == nil {
		a.conflicts = nodeset.DisjointFrom(withStableLabels(a.pod.NodeSelector, withoutUnknown(a.pod.RequiredNodeAffinity())))
	}
	return a.conflicts(*cmp.Or(c.stableNodes, &c.nodes))
}
