package advise

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/affinityclass"
	classvolume "github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file warns about a Pod that injection keeps off reserved nodes, if no other node suits it. Such a Pod is not
// denied, because the verdict would rest on cached nodes, and a denied Pod cannot make an open pool scale from zero.

// explainExclusion adds the warning about w.keptOff to a verdict.
func (w *writer) explainExclusion(v verdict.Verdict) verdict.Verdict {
	if w.keptOff == nil {
		return v
	}

	grant := newAdviser(w.Description).grant(w.keptOff.Name())

	// A Pod keeps its exclusion after a grant. So does the template of a queued Job, which has no Pods while it waits.
	isQueuedJob := w.Template != nil && w.Template.Owner.Kind == "Job" && w.Subject().Labels[decoded.KueueQueueLabel] != ""
	switch {
	case isQueuedJob:
		grant.Then = "then create the Job again"
	case mayFailByDeletion(w.Description):
		grant.Remark = "that helps only new Pods"
	default:
		grant.Then = "then delete the Pending Pods"
	}

	cause := verdict.Denial{
		Problem: fmt.Sprintf("it is kept off the reserved nodes of class %q, and no other node suits it", w.keptOff.Name()),
		Fixes:   []fix.Fix{grant},
	}
	explained := cause.Apply(verdict.Verdict{Facts: v.Facts}, title(w.Description))

	v.Facts.KeptOff = &verdict.KeptOff{Class: w.keptOff.Name(), Message: explained.Message}
	v.Facts.Top = topOwner(w.Owners.Chain)
	v.Facts.NoNode = explained.MessageWarnings()
	for _, warning := range slices.Backward(v.Facts.NoNode) {
		v = v.PrependWarning(warning)
	}
	return v
}

// NeededReservation returns the reserved class whose exclusion leaves an injected Pod no current node, or nil. It
// considers labels, taints, devices and bound volumes, but not CPU, memory or resource claims.
func NeededReservation(d *gather.Description) *affinityclass.Class {
	mayGetNodes := slices.ContainsFunc(d.Compiled, (*affinityclass.Class).ScalesFromZero)
	if !mayHaveExclusion(d) || d.Caches.Nodes == nil || mayGetNodes {
		return nil
	}

	var locations []classvolume.Location
	if d.Lookups.Volumes != nil {
		locations, _ = d.Lookups.Volumes() // an unread volume causes no warning
	}
	suits := func(matcher *nodeMatcher, node *corev1.Node) bool {
		isElsewhere := func(l classvolume.Location) bool {
			return l.Volume != nil && volume.CheckNodeAffinity(l.Volume, node.Labels) != nil
		}
		return matcher.match(node) == noMismatch && !slices.ContainsFunc(locations, isElsewhere)
	}

	nodes := d.Caches.Nodes()
	if len(nodes) == 0 {
		return nil
	}

	// Compiling all terms of a large exclusion is slow. The last term is the most general, and usually has a node.
	asInjected := matcherFor(d.WithPod(withTerms(d.Pod), nil))
	for _, term := range slices.Backward(requiredTerms(&d.Pod)) {
		asInjected.required = requiredNodes(new(withTerms(d.Pod, term)).Core())
		if containsNode(nodes, func(node *corev1.Node) bool { return suits(asInjected, node) }) {
			return nil
		}
	}

	// Name a class only if a grant may help: one of its nodes suits the Pod, or else it is scaled to zero.
	unexcluded, excluded := withoutExclusions(d)
	ifGranted := matcherFor(unexcluded)
	var empty *affinityclass.Class
	for _, class := range excluded {
		if slices.ContainsFunc(nodes, func(node *corev1.Node) bool { return class.Has(node) && suits(ifGranted, node) }) {
			return class
		}
		if !slices.ContainsFunc(nodes, class.Has) {
			empty = class
		}
	}
	return empty
}

// withTerms returns the Pod with other required node affinity terms.
func withTerms(pod decoded.Pod, terms ...corev1.NodeSelectorTerm) decoded.Pod {
	setRequiredTerms(&pod, terms)
	return pod
}

// containsNode is like slices.ContainsFunc, but samples the whole list first. The nodes of a pool have similar names, so
// a search in order could pass all reserved pools before it reaches an open one.
func containsNode(nodes []*corev1.Node, matches func(*corev1.Node) bool) bool {
	const samples = 16
	stride := max(1, len(nodes)/samples)
	for start := range stride {
		for i := start; i < len(nodes); i += stride {
			if matches(nodes[i]) {
				return true
			}
		}
	}
	return false
}

// mayHaveExclusion reports whether a Pod got node affinity by injection, and could reach reserved nodes without any.
func mayHaveExclusion(d *gather.Description) bool {
	spec := &d.Pod.Spec
	gotNodeAffinity := d.Injects && d.Record != nil && d.Record.NodeAffinity != nil && d.PinnedNode == ""
	if !gotNodeAffinity || !decide.HasCustomToleration(spec.Tolerations) {
		return false
	}

	bySelector := affinityclass.NewChecker(affinityclass.Constraints{NodeSelector: spec.NodeSelector})
	return slices.ContainsFunc(d.Reserved, func(class *affinityclass.Class) bool {
		_, reaches := bySelector.ReachesReserved(class, spec.Tolerations)
		return reaches
	})
}

// withoutExclusions returns an injected Pod as it would be without its exclusions, and the classes that they keep it
// out of. The record does not list those classes. The description may be nil if there are none.
func withoutExclusions(d *gather.Description) (*gather.Description, []*affinityclass.Class) {
	if !mayHaveExclusion(d) {
		return nil, nil
	}

	// Remove the whole injection, and put back the required classes and the tolerations.
	tolerations := d.Pod.Spec.Tolerations
	pod := d.Pod
	pod.Edit(d.Record.Revert)
	classes, _ := pod.Additions(d.Policy.ExistingClasses(d.Record.Classes)...) // nil on error
	pod.Edit(classes.Apply)
	pod.Spec.Tolerations = tolerations

	before := affinityclass.NewChecker(pod.Spec.Constraints)
	after := affinityclass.NewChecker(d.Pod.Spec.Constraints)
	var excluded []*affinityclass.Class
	for _, class := range d.Reserved {
		if _, reaches := before.ReachesReserved(class, tolerations); reaches && after.Avoids(class) {
			excluded = append(excluded, class)
		}
	}
	return d.WithPod(pod, nil), excluded
}
