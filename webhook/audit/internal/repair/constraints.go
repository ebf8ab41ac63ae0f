package repair

import (
	"context"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
)

// RelaxSpread makes the spread over a key a preference. A Pod's own constraint replaces that of its
// class, so the other workloads keep theirs.
func (f *Search) RelaxSpread(ctx context.Context, key string) []fix.Fix {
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
	return f.edit(ctx, fix.RelaxSpread, "if its Pods need not be spread over "+key+", set that spread to ScheduleAnyway", pod)
}

// RelaxInjectedSpread is like RelaxSpread for a hard spread of the class. It can rule out the nodes that another
// Pod's anti-affinity or the free volumes leave.
func (f *Search) RelaxInjectedSpread(ctx context.Context) []fix.Fix {
	injection := f.Injection
	if injection == nil {
		return nil
	}
	for _, c := range injection.TopologySpread {
		if c.WhenUnsatisfiable == corev1.DoNotSchedule {
			return f.RelaxSpread(ctx, c.TopologyKey)
		}
	}
	return nil
}

// removeConstraint removes the nodeSelector pairs that no node of the class has, or else one other
// constraint, but none on the platform. It leaves those of a queued workload, because Kueue may have
// written them.
func (f *Search) removeConstraint(ctx context.Context) []fix.Fix {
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
		if found := f.edit(ctx, fix.RemoveConstraint, text, pod); found != nil {
			return found
		}
	}
	required := requiredNodeAffinity(own)
	if required == nil || slices.ContainsFunc(required.NodeSelectorTerms, requiresPlatform) {
		return nil
	}
	own.Spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution = nil
	return f.edit(ctx, fix.RemoveConstraint, "if it can run without such a node, remove its required node affinity", own)
}

func requiresPlatform(term corev1.NodeSelectorTerm) bool {
	return slices.ContainsFunc(term.MatchExpressions, func(r corev1.NodeSelectorRequirement) bool { return fixbuilder.IsPlatformLabel(r.Key) })
}
