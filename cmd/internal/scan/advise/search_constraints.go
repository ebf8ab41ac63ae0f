package advise

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file tries to correct, relax or remove a topology spread or a node constraint of a workload.

const spreadField = "spec.topologySpreadConstraints"

// correctSpreadKey returns the fix for a spread over a label that no node has, as after a typing mistake. It corrects the
// spread where it is written: in the workload, or else in its class.
func (s *search) correctSpreadKey(key string) []fix.Fix {
	nodes := s.Cluster.Nodes()
	if slices.ContainsFunc(nodes, func(node *corev1.Node) bool { return metav1.HasLabel(node.ObjectMeta, key) }) {
		return nil
	}
	meant := nearestKey(key, nodes)
	text := fmt.Sprintf("replace the topologyKey %s with %s", key, cmp.Or(meant, "a label that the nodes have"))

	pod := s.own.DeepCopy()
	spreads := pod.Spec.TopologySpreadConstraints
	if at := slices.IndexFunc(spreads, func(c corev1.TopologySpreadConstraint) bool { return c.TopologyKey == key }); at >= 0 {
		if meant == "" {
			return nil
		}
		spreads[at].TopologyKey = meant
		return s.edit(fix.Fix{Kind: fix.Correct, Text: text + " in its topologySpreadConstraints"}.If("if that key is misspelled"), pod, spreadField, spreads)
	}

	for _, class := range s.ownClasses() {
		if (nodelimit.Limit{Classes: []*affinityclass.Class{class}}).SpreadsOver(key) {
			return []fix.Fix{s.workload.thenReplacePending(editClass(class.Name(), fix.Correct, text+" in", "spec.topologySpread"))}
		}
	}
	return nil
}

// relaxSpread makes the spread over a key a preference. A Pod's own constraint replaces that of its
// class, so the other workloads keep theirs.
func (s *search) relaxSpread(key string) []fix.Fix {
	pod := s.own.DeepCopy()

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
	if reflect.DeepEqual(pod.Spec.TopologySpreadConstraints, s.own.Spec.TopologySpreadConstraints) {
		return nil // the spread is a preference already
	}

	relax := fix.Fix{Kind: fix.RelaxSpread, Text: "set that spread to ScheduleAnyway"}.If("if its Pods need not be spread over " + key)
	return s.edit(relax, pod, spreadField, pod.Spec.TopologySpreadConstraints)
}

// relaxInjectedSpread is like relaxSpread for the first hard spread that the class injects. It can help even if the
// reported cause is an anti-affinity or a volume, because the spread may rule out the only nodes that those allow.
func (s *search) relaxInjectedSpread() []fix.Fix {
	injection := s.fact.Item.Current().NextInjection()
	if injection == nil {
		return nil
	}
	for _, c := range injection.TopologySpread {
		if c.WhenUnsatisfiable == corev1.DoNotSchedule {
			return s.relaxSpread(c.TopologyKey)
		}
	}
	return nil
}

// mayHaveWrongSelector reports whether the Pod's own node constraints match no node of the cluster, and nothing shows that
// they are right. They are if they select a NodePool or a class without nodes, or if Kueue may have written them. They are
// also right for a workload that a predicted change does not write.
func (s *search) mayHaveWrongSelector() bool {
	f := s.fact
	selectsNodePool := len(f.Growth.Pools) > 0 || f.Growth.PoolRefusal != nil
	isLeftAsItIs := s.Cluster.PredictsChange() && !s.workload.unsaved
	if f.Cause.Kind != restart.CauseSelector || selectsNodePool || isLeftAsItIs || s.isQueued() {
		return false
	}
	return !slices.ContainsFunc(s.StartedNodes(), constraints.NewMatcher(s.own)) && !s.selectsEmptyClass()
}

// selectsEmptyClass reports whether the Pod's own node constraints are those of a class without nodes.
func (s *search) selectsEmptyClass() bool {
	policies := s.Cluster.Policy()
	return slices.ContainsFunc(policies.ExistingClasses(policies.Names()), func(class *affinityclass.Class) bool {
		return len(class.Check(affinityclass.ConstraintsOf(&s.own.Spec))) == 0 && !slices.ContainsFunc(s.StartedNodes(), class.Has)
	})
}

// correctSelector returns the fix for node constraints that may be misspelled.
func (s *search) correctSelector() []fix.Fix {
	if !s.mayHaveWrongSelector() {
		return nil
	}
	correction := fix.Fix{Kind: fix.Correct, Actor: fix.User}.If("unless such a node is about to be added")

	if typo, found := findMisspelledLabel(s.own.Spec.NodeSelector, s.StartedNodes()); found {
		pod := s.own.DeepCopy()
		delete(pod.Spec.NodeSelector, typo.key)
		pod.Spec.NodeSelector[typo.meantKey] = typo.meantValue
		patch := map[string]any{typo.key: nil} // null removes a key
		patch[typo.meantKey] = typo.meantValue

		correction.Text = fmt.Sprintf("correct its nodeSelector from %s=%s to %s", typo.key, typo.value, typo.meant())
		if corrected := s.edit(correction, pod, affinityclass.NodeSelectorField, patch); corrected != nil {
			return corrected
		}
	}

	name, field := "nodeSelector", affinityclass.NodeSelectorField
	onlySelector := &corev1.Pod{Spec: corev1.PodSpec{NodeSelector: s.own.Spec.NodeSelector}}
	if slices.ContainsFunc(s.StartedNodes(), constraints.NewMatcher(onlySelector)) {
		name, field = "node affinity", affinityclass.NodeAffinityField
	}
	editable := s.workload.editable()
	correction.Text, correction.Field = "correct its "+name, editable.Path(field)
	correction = editable.Edit(correction, nil)
	if editable.Group == batchv1.GroupName { // a Job keeps its template, so to replace its Pods does not help
		return []fix.Fix{correction}
	}
	return []fix.Fix{s.workload.thenReplacePending(correction)}
}

func (s *search) isQueued() bool {
	return s.workload.Owner != nil && s.workload.Owner.Labels[decoded.KueueQueueLabel] != ""
}

// removeConstraint tries to remove nodeSelector keys, and then the whole required node affinity. If onPlatform is true,
// the removal includes a constraint on the platform, such as the CPU architecture, which the Pod's image may need. It removes
// nothing from a workload in a Kueue queue, because Kueue may have written the constraints.
func (s *search) removeConstraint(onPlatform bool) []fix.Fix {
	if s.isQueued() {
		return []fix.Fix{{Kind: fix.ChangeQueue, Actor: fix.User, Text: "use a queue whose flavors have nodes in its class"}}
	}

	remove := func(what string, pod *corev1.Pod, field string, value any) []fix.Fix {
		found := s.edit(fix.Fix{Kind: fix.RemoveConstraint, Text: "remove " + what}.If("if it can run without such a node"), pod, field, value)
		switch {
		case found == nil || !onPlatform:
			return found
		case s.workload.isPod(), s.workload.Kind.Group == batchv1.GroupName: // deleting a Pod would not apply the edit
			return []fix.Fix{fixbuilder.DroppingPlatform(found[0])}
		}
		return []fix.Fix{s.workload.thenReplacePending(fixbuilder.DroppingPlatform(found[0]))}
	}

	for _, removed := range s.removableSelectorKeys() {
		if slices.ContainsFunc(removed, fixbuilder.IsPlatformLabel) != onPlatform {
			continue
		}

		pod := s.own.DeepCopy()
		patch := map[string]any{}
		for _, key := range removed {
			delete(pod.Spec.NodeSelector, key)
			patch[key] = nil // null removes a key
		}
		if found := remove(strings.Join(removed, ", ")+" from its nodeSelector", pod, affinityclass.NodeSelectorField, patch); found != nil {
			return found
		}
	}

	required := constraints.RequiredNodeAffinity(&s.own.Spec)
	if required == nil || slices.ContainsFunc(required.NodeSelectorTerms, requiresPlatform) != onPlatform {
		return nil
	}
	pod := s.own.DeepCopy()
	pod.Spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution = nil
	return remove("its required node affinity", pod, affinityclass.NodeAffinityField, nil)
}

// removableSelectorKeys returns the sets of nodeSelector keys to try removing. If some keys match no node of the
// class, they form the only set. Otherwise only a combination of keys can be at fault, so each key is a set of its own.
func (s *search) removableSelectorKeys() [][]string {
	selector := s.own.Spec.NodeSelector
	keys := slices.Sorted(maps.Keys(selector))

	var unmatched []string
	for _, key := range keys {
		matches := func(node *corev1.Node) bool { return node.Labels[key] == selector[key] && s.fact.Limit.Has(node) }
		if !slices.ContainsFunc(s.StartedNodes(), matches) {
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
