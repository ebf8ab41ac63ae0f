package advise

import (
	"slices"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	schedulinghelpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/webhook/internal/classref"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
)

// This file chooses the class that a fix recommends.

func (a *adviser) usableClasses() []*affinityclass.Class { return classref.Usable(a.Tenancy, a.Policy) }

// maxComparedClasses limits the classes for which the nodes are searched.
const maxComparedClasses = 16

// chooseClass returns the allowed class that suits the Pod best, or nil if there is none. It reports
// false if the Pod requests a device that the nodes of no such class have. named is the class that the
// Pod names in vain, if any.
func (a *adviser) chooseClass(named string) (best *affinityclass.Class, fits bool) {
	candidates, nearest := a.usableClasses(), classref.Nearest(named, a.Tenancy, a.Policy)
	if len(candidates) == 0 {
		return nil, false
	}
	candidates = a.reachingVolumes(candidates)
	asked, ranks := affinityclass.Ask(a.unpinned.Spec.Constraints), map[*affinityclass.Class][]bool{}
	const compatible = 0
	for _, class := range candidates {
		tolerations := class.Scheduling().Tolerations
		ranks[class] = []bool{
			compatible: a.isLarge() || !asked.Avoids(class), class == nearest, class.Name() == a.Tenancy.Default,
			// Tainted nodes are special. This also decides where no node is known, as in a pool that scales from zero.
			(len(tolerations) > 0) == (len(a.devices()) > 0), !class.HasTerms(),
		}
	}
	slices.SortStableFunc(candidates, func(x, y *affinityclass.Class) int { return slices.CompareFunc(ranks[x], ranks[y], trueFirst) })
	best = candidates[0]
	if a.isLarge() || len(candidates) == 1 && len(a.devices()) == 0 {
		return best, true
	}
	for _, class := range candidates[:min(len(candidates), maxComparedClasses)] {
		if class != best && len(class.ExclusiveTaints()) > 0 && len(a.devices()) == 0 {
			continue // dedicated nodes are no substitute for a pool that has scaled to zero
		}
		pod := a.unpinned
		if !ranks[best][compatible] {
			pod.Spec.Constraints = affinityclass.Constraints{} // the fix removes them
		}
		if a.hasNodeFor(&pod, class) {
			return class, true
		}
	}
	return best, len(a.devices()) == 0 || len(a.nodes()) == 0
}

// reachingVolumes returns the classes that can reach the Pod's bound volumes, or all of them if none can.
func (a *adviser) reachingVolumes(classes []*affinityclass.Class) []*affinityclass.Class {
	if a.Lookups.Volumes == nil || len(classes) == 1 || len(classes) > maxComparedClasses {
		return classes
	}
	volumes, _ := a.Lookups.Volumes() // an unread volume rules out nothing
	reaching := slices.DeleteFunc(slices.Clone(classes), func(class *affinityclass.Class) bool {
		return slices.ContainsFunc(volumes, func(bound *corev1.PersistentVolume) bool {
			_, conflict := volume.Check("", bound, a.nodes(), class)
			return conflict
		})
	})
	if len(reaching) == 0 {
		return classes
	}
	return reaching
}

func trueFirst(x, y bool) int {
	switch {
	case x == y:
		return 0
	case x:
		return -1
	}
	return 1
}

// hasNodeFor reports whether a node that is not reserved suits the Pod's constraints, tolerations and
// devices, in the class unless that is nil. Free capacity is ignored, because it changes.
func (a *adviser) hasNodeFor(pod *decoded.Pod, class *affinityclass.Class) bool {
	tolerant := &corev1.Pod{Spec: corev1.PodSpec{Tolerations: pod.Spec.Tolerations}}
	if class != nil {
		injection, _ := affinityclass.Inject(tolerant, class) // without constraints, nothing conflicts
		injection.Apply(tolerant)
	}
	required := nodeaffinity.GetRequiredNodeAffinity(decoded.Core(pod))
	blocks := func(taint *corev1.Taint) bool { return taint.Effect != corev1.TaintEffectPreferNoSchedule }
	return slices.ContainsFunc(a.nodes(), func(node *corev1.Node) bool {
		lacks := func(device string) bool {
			return node.Status.Allocatable.Name(corev1.ResourceName(device), "").IsZero()
		}
		reserves := func(reserved *affinityclass.Class) bool { return reserved.Has(node) }
		if class != nil && !class.Has(node) || slices.ContainsFunc(a.devices(), lacks) || slices.ContainsFunc(a.Reserved, reserves) {
			return false
		}
		_, untolerated := schedulinghelpers.FindMatchingUntoleratedTaint(logr.Discard(), node.Spec.Taints, tolerant.Spec.Tolerations, blocks, false)
		matches, _ := required.Match(node) // an invalid term matches nothing
		return matches && !untolerated
	})
}
