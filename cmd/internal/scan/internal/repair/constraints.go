package repair

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// This file has the changes that keep a workload in its class: relax a topology spread, remove a node constraint, or
// add a toleration. f.Own is the Pod as its author wrote it, and f.Pending is that Pod as the scheduler sees it.
// A change edits a copy of f.Own and passes it to f.edit, which returns a fix only if the Pods would then run.

// RelaxSpread makes the spread over a key a preference. A Pod's own constraint replaces that of its
// class, so the other workloads keep theirs.
func (f *Search) RelaxSpread(key string) []fix.Fix {
	pod := f.Own.DeepCopy()

	// If the Pod has no constraint for the key, the spread comes from its class, and this new constraint is added.
	// Otherwise the loop replaces it with the Pod's own.
	relaxed := corev1.TopologySpreadConstraint{TopologyKey: key, MaxSkew: 1, LabelSelector: &metav1.LabelSelector{MatchLabels: pod.Labels}}
	var others []corev1.TopologySpreadConstraint
	for _, c := range pod.Spec.TopologySpreadConstraints {
		if c.TopologyKey == key {
			relaxed = c
		} else {
			others = append(others, c)
		}
	}

	relaxed.WhenUnsatisfiable = corev1.ScheduleAnyway
	relaxed.MinDomains = nil
	pod.Spec.TopologySpreadConstraints = append(others, relaxed)
	if reflect.DeepEqual(pod.Spec.TopologySpreadConstraints, f.Own.Spec.TopologySpreadConstraints) {
		return nil // the spread is a preference already
	}

	text := "if its Pods need not be spread over " + key + ", set that spread to ScheduleAnyway"
	return f.edit(fix.RelaxSpread, text, pod, "spec.topologySpreadConstraints", pod.Spec.TopologySpreadConstraints)
}

// RelaxInjectedSpread is like RelaxSpread for the first hard spread that the class injects. It can help even if the
// reported cause is an anti-affinity or a volume, because the spread may rule out the only nodes that those allow.
func (f *Search) RelaxInjectedSpread() []fix.Fix {
	injection := f.Injection
	if injection == nil {
		return nil
	}
	for _, c := range injection.TopologySpread {
		if c.WhenUnsatisfiable == corev1.DoNotSchedule {
			return f.RelaxSpread(c.TopologyKey)
		}
	}
	return nil
}

// CorrectSelector returns the fix for node constraints of the workload's own that no node of the cluster matches, as
// after a typing mistake. It returns nil if they select a class that has no nodes. It also does for a workload in a
// Kueue queue, because Kueue may have written them.
func (f *Search) CorrectSelector() []fix.Fix {
	isSelectedAndEmpty := func(class *affinityclass.Class) bool {
		return len(class.Check(affinityclass.ConstraintsOf(&f.Own.Spec))) == 0 && !slices.ContainsFunc(f.Nodes, class.Has)
	}
	classes := f.Policy.ExistingClasses(f.Policy.Names())
	if f.isQueued() || slices.ContainsFunc(f.Nodes, constraints.NewMatcher(f.Own)) || slices.ContainsFunc(classes, isSelectedAndEmpty) {
		return nil
	}

	name, field := "nodeSelector", affinityclass.NodeSelectorField
	onlySelector := &corev1.Pod{Spec: corev1.PodSpec{NodeSelector: f.Own.Spec.NodeSelector}}
	if slices.ContainsFunc(f.Nodes, constraints.NewMatcher(onlySelector)) {
		name, field = "node affinity", affinityclass.NodeAffinityField
	}

	text := "unless such a node is about to be added, correct its " + name
	found := f.Target.Edit(fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: text, Field: f.Target.Path(field)}, nil)
	if f.Target.Group == batchv1.GroupName { // a Job keeps its template, so to replace its Pods does not help
		return []fix.Fix{found}
	}
	return []fix.Fix{f.ThenReplacePending(found)}
}

func (f *Search) isQueued() bool {
	return f.Owner != nil && f.Owner.Labels["kueue.x-k8s.io/queue-name"] != ""
}

// removeConstraint tries to remove nodeSelector keys, and then the whole required node affinity. If onPlatform is true,
// the removal includes a constraint on the platform, such as the CPU architecture, which the Pod's image may need. It removes
// nothing from a workload in a Kueue queue, because Kueue may have written the constraints.
func (f *Search) removeConstraint(onPlatform bool) []fix.Fix {
	if f.isQueued() {
		return []fix.Fix{{Kind: fix.ChangeQueue, Actor: fix.User, Text: "use a queue whose flavors have nodes in its class"}}
	}

	remove := func(what string, pod *corev1.Pod, field string, value any) []fix.Fix {
		found := f.edit(fix.RemoveConstraint, "remove "+what, pod, field, value)
		switch {
		case found == nil:
		case !onPlatform:
			found[0].Text = "if it can run without such a node, " + found[0].Text
		case f.Target.Kind == state.Pod.Kind, f.Target.Group == batchv1.GroupName: // deleting a Pod would not apply the edit
			found[0] = fixbuilder.DroppingPlatform(found[0])
		default:
			found[0] = f.ThenReplacePending(fixbuilder.DroppingPlatform(found[0]))
		}
		return found
	}

	for _, removed := range f.removableSelectorKeys() {
		if slices.ContainsFunc(removed, fixbuilder.IsPlatformLabel) != onPlatform {
			continue
		}

		pod := f.Own.DeepCopy()
		patch := map[string]any{}
		for _, key := range removed {
			delete(pod.Spec.NodeSelector, key)
			patch[key] = nil // null removes a key
		}
		if found := remove(strings.Join(removed, ", ")+" from its nodeSelector", pod, affinityclass.NodeSelectorField, patch); found != nil {
			return found
		}
	}

	required := constraints.RequiredNodeAffinity(&f.Own.Spec)
	if required == nil || slices.ContainsFunc(required.NodeSelectorTerms, requiresPlatform) != onPlatform {
		return nil
	}
	pod := f.Own.DeepCopy()
	pod.Spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution = nil
	return remove("its required node affinity", pod, affinityclass.NodeAffinityField, nil)
}

// removableSelectorKeys returns the sets of nodeSelector keys to try removing. If some keys match no node of the
// class, they form the only set. Otherwise only a combination of keys can be at fault, so each key is a set of its own.
func (f *Search) removableSelectorKeys() [][]string {
	selector := f.Own.Spec.NodeSelector
	keys := slices.Sorted(maps.Keys(selector))

	var unmatched []string
	for _, key := range keys {
		matches := func(node *corev1.Node) bool { return node.Labels[key] == selector[key] && f.Limit.Has(node) }
		if !slices.ContainsFunc(f.Nodes, matches) {
			unmatched = append(unmatched, key)
		}
	}

	if len(unmatched) > 0 {
		return [][]string{unmatched}
	}
	tried := keys[:min(len(keys), maxTrials)]
	return slices.Collect(slices.Chunk(tried, 1))
}

func requiresPlatform(term corev1.NodeSelectorTerm) bool {
	return slices.ContainsFunc(term.MatchExpressions, func(r corev1.NodeSelectorRequirement) bool { return fixbuilder.IsPlatformLabel(r.Key) })
}

// selectedNodes returns the nodes that the node constraints of the Pending Pod select, without those that are
// reserved for another class.
func (f *Search) selectedNodes() []*corev1.Node {
	matches := constraints.NewMatcher(f.Pending)
	return slices.DeleteFunc(slices.Clone(f.Nodes), func(node *corev1.Node) bool {
		return !matches(node) || !f.Limit.Has(node) || f.isReserved(node, f.ownClasses()...)
	})
}

// ownClasses returns the classes that the Pod has. If the limit is ByNamespace, the Pod has none: f.Limit.Classes then
// lists the classes that its namespace allows.
func (f *Search) ownClasses() []*affinityclass.Class {
	if f.Limit.ByNamespace {
		return nil
	}
	return f.Limit.Classes
}

// untolerated returns the taints that keep the Pending Pod off a node.
func (f *Search) untolerated(node *corev1.Node) []corev1.Taint {
	return constraints.Untolerated(node, f.Pending.Spec.Tolerations)
}

// Tolerate adds the tolerations for one of the tainted nodes. It does not guess which pool a workload is meant for: each
// node that they open must have only taints that the change adds to it, or that chosenTolerations covers. reported has
// the taints that the problem names.
func (f *Search) Tolerate(reported ...string) []fix.Fix {
	chosen := slices.Concat(f.Pending.Spec.Tolerations, f.chosenTolerations())
	isChosen := func(node *corev1.Node) bool {
		before := f.NodeBeforeChange(node.Name)
		isOld := func(t corev1.Taint) bool { return constraints.HasTaint(before, t.ToString()) }
		return !slices.ContainsFunc(constraints.Untolerated(node, chosen), isOld)
	}

	mustNotTolerate := func(t corev1.Taint) bool { return taints.MustNotTolerate(t, f.ownClasses()...) }

	nodes := f.selectedNodes()
	tried := map[string]bool{}
	for _, node := range nodes {
		blocking := f.untolerated(node)
		names := fixbuilder.TaintNames(blocking)
		list := strings.Join(names, " and ")
		if list == "" || tried[list] || len(tried) == maxTrials || !isChosen(node) || slices.ContainsFunc(blocking, mustNotTolerate) {
			continue
		}
		tried[list] = true

		// A toleration applies to every node with the taint.
		tolerations := slices.Concat(f.Pending.Spec.Tolerations, fixbuilder.Tolerations(blocking))
		opensOther := func(n *corev1.Node) bool { return len(constraints.Untolerated(n, tolerations)) == 0 && !isChosen(n) }
		opensReserved := func(n *corev1.Node) bool {
			hasTaint := func(name string) bool { return constraints.HasTaint(n, name) }
			return f.Limit.Has(n) && slices.ContainsFunc(names, hasTaint) && f.isReserved(n, f.ownClasses()...)
		}
		if slices.ContainsFunc(nodes, opensOther) || slices.ContainsFunc(f.Nodes, opensReserved) {
			continue
		}

		text := "add a toleration for " + list
		if len(names) == 1 && slices.Equal(names, reported) {
			text = "add that toleration"
		}
		if found := f.addTolerations(text, blocking); found != nil {
			return found
		}
	}
	return nil
}

// chosenTolerations returns the tolerations that the workload had before, and those for the taints that all nodes of
// its class have. A default counts as its class even if it is only preferred.
func (f *Search) chosenTolerations() []corev1.Toleration {
	var shared []corev1.Taint
	if f.Limit.HasClasses() {
		shared = fixbuilder.SharedTaints(f.Nodes, f.Limit.Has)
	} else if class, err := f.Policy.Class(f.Policy.NamespacePolicy(f.Target.Namespace).Default); err == nil {
		shared = fixbuilder.SharedTaints(f.Nodes, class.Has)
	}

	choosesNoPool := func(t corev1.Toleration) bool { return t.Key == "" }
	return slices.DeleteFunc(slices.Concat(f.Tolerated, fixbuilder.Tolerations(shared)), choosesNoPool)
}

// addTolerations tries the workload with tolerations for the taints. If they belong in the class, that fix comes first.
func (f *Search) addTolerations(text string, blocking []corev1.Taint) []fix.Fix {
	added := fixbuilder.Tolerations(blocking)
	pod := f.Own.DeepCopy()
	pod.Spec.Tolerations = append(pod.Spec.Tolerations, added...)
	inWorkload := f.edit(fix.AddToleration, text+" to the workload", pod, "spec.tolerations", pod.Spec.Tolerations)
	isOnlyForWorkload := func(t corev1.Taint) bool { return !f.tolerationBelongsInClass(t.ToString()) }
	if inWorkload == nil || slices.ContainsFunc(blocking, isOnlyForWorkload) {
		return inWorkload
	}

	// Offer the same change for the class. A merge patch replaces the whole list.
	class := f.Limit.Classes[0] // tolerationBelongsInClass has checked that there is exactly one
	var all []any
	for _, t := range class.Scheduling().Tolerations {
		all = append(all, t)
	}
	for _, t := range added {
		all = append(all, t)
	}
	inClass := f.ThenReplacePending(fix.Fix{
		Kind:   fix.TolerateInClass,
		Actor:  fix.Admin,
		Text:   text + " to the class",
		Field:  "spec.tolerations",
		Object: fix.Object{Group: state.AffinityClass.Group, Kind: state.AffinityClass.Kind, Name: class.Name()},
	})
	inClass = fixbuilder.WithDryRunOfPatch(inClass, fix.MergePatch(map[string]any{inClass.Field: all}))
	return append([]fix.Fix{inClass}, inWorkload...)
}

// tolerationBelongsInClass reports whether the workload's only class is injected into its new Pods, and all nodes
// of that class have the taint. No other workload can run in such a class either.
func (f *Search) tolerationBelongsInClass(taint string) bool {
	kind := schema.GroupKind{Group: f.Target.Group, Kind: f.Target.Kind}

	// An edit of the class does not reach a bare Pod, which nothing recreates, or a DaemonSet, whose template keeps
	// the injection from when it was written.
	followsClass := kind != state.Pod && kind != schema.GroupKind{Group: "apps", Kind: "DaemonSet"}
	if !f.Injects || !followsClass || len(f.ownClasses()) != 1 {
		return false
	}

	lacksTaint := func(node *corev1.Node) bool { return f.Limit.Has(node) && !constraints.HasTaint(node, taint) }
	return !slices.ContainsFunc(f.Nodes, lacksTaint)
}
