package advise

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file finds the workloads that select the nodes of a class by hand, and so would not follow an edit of that class.
// That is no fault, so it is no finding. conversion.go builds the edit that ends it.

// ByHand says that a workload has node constraints of its own for the nodes of a class.
type ByHand struct {
	Object inventory.Object `json:"object"`
	Class  string           `json:"class"`
	// NamesClass is true if it names the class, and repeats its constraints. Otherwise it names no class.
	NamesClass bool `json:"namesClass"`
	// Readable is the object to pass to "affinityctl why".
	Readable inventory.Object `json:"-"`

	class  *affinityclass.Class
	source *admit.Item // the template or Pod that has the constraints
}

// FindByHand returns an entry for each class whose nodes a workload selects by hand.
func FindByHand(c *inventory.Cluster, w *admit.Workload) (found []ByHand) {
	if isDelivered(w) {
		return nil
	}

	for _, source := range sourcesOf(w) {
		for _, class := range classesSelectedBy(c, source) {
			if !slices.ContainsFunc(found, func(h ByHand) bool { return h.class == class }) {
				found = append(found, ByHand{Object: w.Object, Class: class.Name(), NamesClass: namesClass(source), class: class, source: source})
			}
		}
	}
	return found
}

// isDelivered reports whether the chart of a workload renders its constraints from the class of its release.
func isDelivered(w *admit.Workload) bool {
	return w.Release != nil && policy.DeliveredClass(w.Release) != ""
}

// sourcesOf returns the template of a built-in workload. For any other, it returns the Pods that differ, and then the
// templates, which have only node constraints.
func sourcesOf(w *admit.Workload) []*admit.Item {
	if template := w.Template(); template != nil {
		return []*admit.Item{template}
	}
	return slices.CompactFunc(slices.Concat(w.Pods(), w.Templates()), func(a, b *admit.Item) bool { return a.Review == b.Review })
}

// writtenPod is like ownPod, but also lacks what other admission plugins add to the Pods of a template.
func writtenPod(source *admit.Item) *corev1.Pod {
	return nextpod.WithoutInjection(podrequest.Pod(source.Request, nil))
}

func namesClass(source *admit.Item) bool {
	return len(source.Facts().Classes) > 0 && !hasDefaultClass(source)
}

// classesSelectedBy returns the classes of a template or Pod whose node constraints it repeats. If it names no class, the
// result also has the narrowest classes that contain all the nodes which it selects.
func classesSelectedBy(c *inventory.Cluster, source *admit.Item) []*affinityclass.Class {
	written := source.PlacementSpec()
	selectsNodes := len(written.NodeSelector) > 0 || written.RequiredNodeAffinity() != nil
	// The server sees no Pod of a node agent, but injects a class into its template.
	mayGetClass := source.Governed || source.Review.Verdict.Reason == review.NodeAgent && c.IsGoverned(source.Object.Namespace)
	if !selectsNodes || !mayGetClass || source.IsFinished() || source.IsStatic() {
		return nil
	}

	pod, policies := writtenPod(source), c.Policy()
	repeated := slices.DeleteFunc(policies.ExistingClasses(source.Facts().Classes), func(class *affinityclass.Class) bool {
		return !constraints.SuppliedBy(class, pod).LimitsNodes()
	})
	if namesClass(source) {
		return repeated
	}

	// Most charts select Linux, which chooses no pool.
	anyLinuxNode := &corev1.PodSpec{NodeSelector: map[string]string{corev1.LabelOSStable: string(corev1.Linux)}}
	selected := slices.DeleteFunc(policies.ExistingClasses(policies.Names()), func(class *affinityclass.Class) bool {
		return !slices.Contains(repeated, class) && (!satisfies(&pod.Spec, class) || satisfies(anyLinuxNode, class))
	})

	nsPolicy := policies.NamespacePolicy(source.Object.Namespace)
	return slices.DeleteFunc(slices.Clone(selected), func(class *affinityclass.Class) bool {
		return slices.ContainsFunc(selected, func(other *affinityclass.Class) bool {
			return other != class && classref.MayName(nsPolicy, other) && satisfies(specOf(other), class) && !satisfies(specOf(class), other)
		})
	})
}

func satisfies(spec *corev1.PodSpec, class *affinityclass.Class) bool {
	return len(class.Check(affinityclass.ConstraintsOf(spec))) == 0
}

// specOf returns a Pod spec that selects exactly the nodes of a class.
func specOf(class *affinityclass.Class) *corev1.PodSpec {
	required := class.Scheduling().NodeAffinity.Required
	return &corev1.PodSpec{Affinity: &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: required}}}
}
