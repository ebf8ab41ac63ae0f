package repair

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	schedulinghelpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
)

// RelaxSpread makes the spread over a key a preference. A Pod's own constraint replaces that of its
// class, so the other workloads keep theirs.
func (f *Search) RelaxSpread(key string) []fix.Fix {
	pod := f.Own.DeepCopy()
	relaxed := corev1.TopologySpreadConstraint{TopologyKey: key, MaxSkew: 1, LabelSelector: &metav1.LabelSelector{MatchLabels: pod.Labels}}
	var others []corev1.TopologySpreadConstraint
	for _, c := range pod.Spec.TopologySpreadConstraints {
		if c.TopologyKey == key {
			relaxed = c
		} else {
			others = append(others, c)
		}
	}
	relaxed.WhenUnsatisfiable, relaxed.MinDomains = corev1.ScheduleAnyway, nil
	pod.Spec.TopologySpreadConstraints = append(others, relaxed)
	return f.edit(fix.RelaxSpread, "if its Pods need not be spread over "+key+", set that spread to ScheduleAnyway", pod)
}

// RelaxInjectedSpread is like RelaxSpread for a hard spread of the class. It can rule out the nodes that another
// Pod's anti-affinity or the free volumes leave.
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

// removeConstraint removes the nodeSelector pairs that no node of the class has, or else one other
// constraint, but none on the platform. It leaves those of a queued workload, because Kueue may have
// written them.
func (f *Search) removeConstraint() []fix.Fix {
	if f.Owner != nil && f.Owner.Labels["kueue.x-k8s.io/queue-name"] != "" {
		return []fix.Fix{{Kind: fix.ChangeQueue, Actor: fix.User, Text: "use a queue whose flavors have nodes in its class"}}
	}
	own := f.Own.DeepCopy()
	keys := slices.Sorted(maps.Keys(own.Spec.NodeSelector))
	unmatched := slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		return slices.ContainsFunc(f.Nodes, func(node *corev1.Node) bool {
			return node.Labels[key] == own.Spec.NodeSelector[key] && f.Limit.Has(node)
		})
	})
	candidates := [][]string{unmatched}
	if len(unmatched) == 0 {
		candidates = slices.Collect(slices.Chunk(keys[:min(len(keys), maxTrials)], 1))
	}
	for _, removed := range candidates {
		if slices.ContainsFunc(removed, fixbuilder.IsPlatformLabel) {
			continue
		}
		pod := f.Own.DeepCopy()
		for _, key := range removed {
			delete(pod.Spec.NodeSelector, key)
		}
		text := "if it can run without such a node, remove " + strings.Join(removed, ", ") + " from its nodeSelector"
		if found := f.edit(fix.RemoveConstraint, text, pod); found != nil {
			return found
		}
	}
	required := requiredNodeAffinity(own)
	if required == nil || slices.ContainsFunc(required.NodeSelectorTerms, requiresPlatform) {
		return nil
	}
	own.Spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution = nil
	return f.edit(fix.RemoveConstraint, "if it can run without such a node, remove its required node affinity", own)
}

func requiresPlatform(term corev1.NodeSelectorTerm) bool {
	return slices.ContainsFunc(term.MatchExpressions, func(r corev1.NodeSelectorRequirement) bool { return fixbuilder.IsPlatformLabel(r.Key) })
}

// selectedNodes returns the nodes that the node constraints of the Pending Pod select, without those that are
// reserved for another class.
func (f *Search) selectedNodes() []*corev1.Node {
	required := nodeaffinity.GetRequiredNodeAffinity(f.Pending)
	return slices.DeleteFunc(slices.Clone(f.Nodes), func(node *corev1.Node) bool {
		matches, _ := required.Match(node) // invalid terms match no node
		return !matches || !f.Limit.Has(node) || f.isReserved(node, f.ownClasses()...)
	})
}

// ownClasses returns the classes that the Pod has. A fence only allows its classes.
func (f *Search) ownClasses() []*affinityclass.Class {
	if f.Limit.Fence {
		return nil
	}
	return f.Limit.Classes
}

// untolerated returns the taints that keep the Pending Pod off a node.
func (f *Search) untolerated(node *corev1.Node) []corev1.Taint {
	return slices.DeleteFunc(slices.Clone(node.Spec.Taints), func(t corev1.Taint) bool {
		return t.Effect == corev1.TaintEffectPreferNoSchedule || schedulinghelpers.TolerationsTolerateTaint(logr.Discard(), f.Pending.Spec.Tolerations, &t, false)
	})
}

// mustNotTolerate reports whether a taint marks a node that is unhealthy, starting, leaving or part of the control
// plane. An admin may also be emptying a node with a NoExecute taint, and no trial can show that.
func mustNotTolerate(t corev1.Taint) bool {
	if t.Effect == corev1.TaintEffectNoExecute {
		return true
	}
	return slices.ContainsFunc([]string{
		"node.kubernetes.io/", "node.cloudprovider.kubernetes.io/", "node-role.kubernetes.io/control-plane", "karpenter.sh/", "ToBeDeletedByClusterAutoscaler",
	}, func(prefix string) bool { return strings.HasPrefix(t.Key, prefix) })
}

// Tolerate adds the tolerations for a node that has the taint. They belong in the class if it is
// injected and all its nodes have the taint, because no other workload can run in it either.
func (f *Search) Tolerate(taint string) []fix.Fix {
	nodes := f.selectedNodes()
	at := slices.IndexFunc(nodes, func(node *corev1.Node) bool {
		return constraints.HasTaint(node, taint) && !slices.ContainsFunc(f.untolerated(node), mustNotTolerate)
	})
	opensReservedNode := slices.ContainsFunc(f.Nodes, func(node *corev1.Node) bool {
		return f.Limit.Has(node) && constraints.HasTaint(node, taint) && f.isReserved(node, f.ownClasses()...)
	})
	if at < 0 || opensReservedNode {
		return nil
	}
	var added []corev1.Toleration
	for _, t := range f.untolerated(nodes[at]) {
		added = append(added, corev1.Toleration{Key: t.Key, Value: t.Value, Effect: t.Effect})
	}
	what, pod := "that toleration", f.Own.DeepCopy()
	if len(added) > 1 {
		what = fmt.Sprintf("tolerations for their %d taints", len(added))
	}
	pod.Spec.Tolerations = append(pod.Spec.Tolerations, added...)
	found := f.edit(fix.AddToleration, "add "+what, pod)
	kind := schema.GroupKind{Group: f.Target.Group, Kind: f.Target.Kind}
	followsClass := kind != state.Pod && kind != schema.GroupKind{Group: "apps", Kind: "DaemonSet"}
	if found == nil || !f.Injects || f.Limit.Fence || len(f.Limit.Classes) != 1 || !followsClass ||
		slices.ContainsFunc(f.Nodes, func(node *corev1.Node) bool { return f.Limit.Has(node) && !constraints.HasTaint(node, taint) }) {
		return found
	}
	class := f.Limit.Classes[0]
	var all []any
	for _, t := range class.Scheduling().Tolerations {
		all = append(all, t)
	}
	for _, t := range added {
		all = append(all, t)
	}
	inClass := fix.Fix{Kind: fix.TolerateInClass, Actor: fix.Admin, Text: "add " + what + " to the class", Field: "spec.tolerations",
		Object: fix.Object{Group: state.AffinityClass.Group, Kind: state.AffinityClass.Kind, Name: class.Name()}}
	inClass = fixbuilder.WithDryRunOfPatch(f.ThenReplacePending(inClass), fix.MergePatch(map[string]any{inClass.Field: all}))
	return append([]fix.Fix{inClass}, found...)
}

// Uncordon names a cordoned node that has no other taint against the Pod. With volumes, it is not known
// here which node the Pod needs. It has no command, because only a person knows whether the maintenance is over.
func (f *Search) Uncordon() []fix.Fix {
	for _, node := range f.selectedNodes() {
		tainted := slices.ContainsFunc(f.untolerated(node), func(t corev1.Taint) bool { return t.Key != corev1.TaintNodeUnschedulable })
		if node.Spec.Unschedulable && !tainted && !f.HasClaims {
			object := fix.Object{Kind: state.Node.Kind, Name: node.Name}
			return []fix.Fix{{Kind: fix.Uncordon, Actor: fix.Admin, Text: "uncordon node " + node.Name + " once its maintenance is over", Object: object}}
		}
	}
	return nil
}
