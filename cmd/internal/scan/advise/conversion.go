package advise

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds the edit that converts a workload from hand-written constraints to a class: it names the class, and
// removes what the class supplies.

// Conversion has that edit as its only fix. It has no fix if the edit could change the possible nodes of a Pod, and its
// Problem then says why.
type Conversion struct {
	ByHand
	Advice
}

// Reviewer adds to Trials what the proof of a conversion needs.
type Reviewer interface {
	Trials
	// ReviewEdited returns source, a template or a Pod, with the constraints of pod and the verdict on those. It returns
	// nil if the Pod would violate the policy.
	ReviewEdited(source *admit.Item, pod *corev1.Pod) *admit.Item
}

// Convert returns a Conversion for each class whose nodes a workload selects by hand. It returns none for a workload that
// has a violation or Pending Pods, because their fixes come first. The workload must have an Owner.
func Convert(d *diagnose.Diagnosis, reviewer Reviewer, w *admit.Workload) (all []Conversion) {
	if w.Pending > 0 || slices.ContainsFunc(sourcesOf(w), (*admit.Item).HasComplaint) {
		return nil
	}

	found := FindByHand(d.Cluster, w)
	for _, h := range found {
		c := Conversion{ByHand: h}
		obstacle := findObstacle(d.Cluster, reviewer, h)
		c.Problem = describeByHand(h, obstacle)
		if obstacle == "" {
			edit := conversionFix(targetOf(d.Cluster, h.source), h.source, h.class)
			if len(found) > 1 && !h.NamesClass { // a class stands for more than its nodes show
				edit = edit.If(fmt.Sprintf("if it should follow class %q", h.Class))
			}
			c.Fixes = newAdviser(d, reviewer).offer(h.source, []fix.Fix{edit})
			if isProven := c.Fixes[0].Patch != ""; isProven && w.Kind == inventory.DaemonSet {
				c.Fixes[0].Risk = "this restarts its Pods" // unlike other edits, it takes no node from the DaemonSet
			}
		}
		all = append(all, c)
	}
	return all
}

// describeByHand says what a workload writes by hand. obstacle is a result of findObstacle.
func describeByHand(h ByHand, obstacle string) string {
	problem := fmt.Sprintf("it selects nodes of class %q without naming it", h.Class)
	if h.NamesClass {
		problem = fmt.Sprintf("it repeats constraints of its class %q", h.Class)
	}
	if obstacle == "" {
		return problem
	}
	return problem + "; leave it as it is for now, because " + obstacle
}

// findObstacle says why the conversion of a workload could change the possible nodes of one of its Pods, or returns "".
func findObstacle(c *inventory.Cluster, reviewer Reviewer, h ByHand) string {
	w := h.source.Workload
	switch {
	case !classref.MayName(c.Policy().NamespacePolicy(w.Object.Namespace), h.class):
		return "its namespace may not use that class"
	case slices.ContainsFunc(w.Items, func(it *admit.Item) bool { return it.Reason == review.Exempt }):
		return "the server injects nothing into an exempt Pod"
	case diagnose.QueueOf(w) != "":
		return "Kueue may have written its constraints"
	case w.Template() == nil && !w.HasPods():
		return "it has no Pod that shows its tolerations"
	case w.Template() == nil && slices.ContainsFunc(w.Items, (*admit.Item).IsDaemonPod):
		return "the class of an operator's resource may not reach its DaemonSet"
	}

	for _, source := range sourcesOf(w) {
		edited := reviewer.ReviewEdited(source, convertedPod(source, h.class))
		switch {
		case edited == nil && !c.Settings(w.Object.Namespace).Inject:
			return "injection is off in its namespace"
		case edited == nil:
			return "some of its Pods would violate the policy with only that class"
		}

		before, after := injectedSpec(source), injectedSpec(edited)
		if !source.HasFullSpec() { // its Pods show the other fields
			after.Tolerations, after.TopologySpreadConstraints = before.Tolerations, before.TopologySpreadConstraints
		}
		if difference := describeDifference(before, after); difference != "" {
			return "with only that class it would " + difference
		}
	}
	return ""
}

// convertedPod returns the Pod of a template as the conversion leaves it. The annotation has the same effect on the Pod as
// on its workload.
func convertedPod(source *admit.Item, class *affinityclass.Class) *corev1.Pod {
	pod := constraints.SuppliedBy(class, ownPod(source)).Rest
	if !namesClass(source) {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, policy.ClassAnnotation, class.Name())
	}
	return pod
}

// injectedSpec returns the constraints of a template or Pod as the server leaves them.
func injectedSpec(it *admit.Item) *corev1.PodSpec {
	pod := podrequest.Pod(it.Review.Evaluated, nil).DeepCopy()
	it.NextFacts().Reverted.Revert(pod)
	it.NextInjection().Apply(pod)
	return &pod.Spec
}

// describeDifference returns "" if two Pods provably have the same possible nodes, whichever nodes exist. Otherwise it
// returns the words that follow "would".
func describeDifference(before, after *corev1.PodSpec) string {
	if !constraints.SelectsWithin(before, after) || !constraints.SelectsWithin(after, before) {
		return "select other nodes"
	}
	if lost := findUncovered(before.Tolerations, after.Tolerations); lost != "" {
		return "lose its toleration of " + lost
	}
	if gained := findUncovered(after.Tolerations, before.Tolerations); gained != "" {
		return "get a new or wider toleration of " + gained
	}
	if !requiredSpreadKeys(before).Equal(requiredSpreadKeys(after)) {
		return "get another required topology spread"
	}
	return ""
}

// findUncovered names the first of the tolerations that none of the others covers, or returns "".
func findUncovered(tolerations, others []corev1.Toleration) string {
	for _, t := range tolerations {
		if !slices.ContainsFunc(others, func(other corev1.Toleration) bool { return constraints.Covers(other, t) }) {
			return cmp.Or(t.Key, "every taint")
		}
	}
	return ""
}

func requiredSpreadKeys(spec *corev1.PodSpec) sets.Set[string] {
	keys := sets.New[string]()
	for _, spread := range spec.TopologySpreadConstraints {
		if spread.WhenUnsatisfiable == corev1.DoNotSchedule {
			keys.Insert(spread.TopologyKey)
		}
	}
	return keys
}

// conversionFix proposes the edit of a workload for one of its templates or Pods.
func conversionFix(w target, source *admit.Item, class *affinityclass.Class) fix.Fix {
	editable, written := w.editable(), writtenPod(source)
	supplied := constraints.SuppliedBy(class, written)
	fields := supplied.Removal()
	f := editable.Edit(fix.Fix{Kind: fix.RemoveConstraint, Actor: fix.User, Text: "remove " + supplied.String()}, fields)

	if !namesClass(source) {
		_, optsOutInTemplate := written.Annotations[policy.ClassAnnotation]
		naming := editable.NameClass(class.Name(), optsOutInTemplate)
		if len(fields) == 0 {
			f = naming
		} else {
			f = naming.And(f)
		}
	}

	switch {
	case w.isPod():
		f.Then = fixbuilder.RecreatePod
	case w.Template() == nil && len(fields) > 0:
		f.Risk = "its operator may then restart its Pods"
	}
	return f
}

// OnEditedClass returns the conversion of a workload whose copy of a class's old constraints keeps it from following the edit
// of that class. It returns nil if there is no such copy, or if the Pods would not run without it either.
func (c *ForChange) OnEditedClass(old, edited *affinityclass.Class) []fix.Fix {
	a, w := c.adviser, c.workload
	if isDelivered(w) || diagnose.QueueOf(w) != "" {
		return nil
	}

	for _, source := range sourcesOf(w) {
		outdated := constraints.SuppliedBy(old, constraints.SuppliedBy(edited, writtenPod(source)).Rest)
		if !outdated.LimitsNodes() {
			continue
		}

		if source.HasFullSpec() && a.tryEdit(source, convertedPod(source, old)) == restart.Pending {
			return nil
		}
		edit := conversionFix(targetOf(a.Cluster, source), source, old)
		edit.Remark = "that is a copy of the class, so do this before you edit the class"
		return c.offer(source, []fix.Fix{edit})
	}
	return nil
}
