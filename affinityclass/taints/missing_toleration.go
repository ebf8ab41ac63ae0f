package taints

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// MissingToleration describes a class that keeps its own Pods off the nodes that it is meant for.
type MissingToleration struct {
	// Problem continues a sentence whose subject is the class.
	Problem string
	Fix     string
}

// FindMissingToleration returns the first of these mistakes in a class, or nil:
//
//   - It tolerates none of its nodes.
//   - It tolerates none of the nodes that one of its preferred terms selects.
func FindMissingToleration(class *affinityclass.Class, nodes []*corev1.Node) *MissingToleration {
	members := filter(nodes, class.Has)
	if blockers := blockersOfAll(class, members); blockers != nil {
		return &MissingToleration{Problem: "tolerates none of its nodes, so a Pod without its own toleration will stay Pending", Fix: tolerateFix(class, blockers, len(members))}
	}

	for _, term := range class.Scheduling().NodeAffinity.Preferred {
		selector := nodeaffinity.NewLazyErrorNodeSelector(&corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{term.Preference}})
		preferred := filter(members, func(node *corev1.Node) bool {
			matches, _ := selector.Match(node) // an invalid term matches nothing
			return matches
		})
		if blockers := blockersOfAll(class, preferred); blockers != nil {
			return &MissingToleration{Problem: "prefers nodes whose taints it does not tolerate, so that preference has no effect", Fix: tolerateFix(class, blockers, len(preferred))}
		}
	}
	return nil
}

// tolerateFix advises a toleration only for a taint that all the nodes have. Even that advice is conditional, because
// the taint may reserve the nodes for other Pods.
func tolerateFix(class *affinityclass.Class, blockers map[corev1.Taint]int, nodes int) string {
	var names, shared []string
	for taint, count := range blockers {
		names = append(names, taint.ToString())
		if count == nodes && !MustNotTolerate(taint, class) {
			shared = append(shared, taint.ToString())
		}
	}
	if len(shared) > 0 {
		return fmt.Sprintf("if its Pods should run there, add a toleration for %s to spec.tolerations", slices.Min(shared))
	}

	const maxNames = 3
	slices.Sort(names)
	return "decide which nodes it is for; their taints are " + bounded.JoinTruncated(names, maxNames, len(names))
}

// blockersOfAll counts the nodes that have each lasting taint which the class does not tolerate. It returns nil unless
// there are nodes, and each has such a taint.
func blockersOfAll(class *affinityclass.Class, nodes []*corev1.Node) map[corev1.Taint]int {
	if len(nodes) == 0 {
		return nil
	}

	counts := map[corev1.Taint]int{}
	for _, node := range nodes {
		lasting := slices.DeleteFunc(Blocking(class, node), func(t corev1.Taint) bool { return IsTransient(t.Key) })
		if len(lasting) == 0 {
			return nil
		}
		for _, taint := range lasting {
			taint.TimeAdded = nil // it differs between nodes
			counts[taint]++
		}
	}
	return counts
}

func filter(nodes []*corev1.Node, keep func(*corev1.Node) bool) (kept []*corev1.Node) {
	for _, node := range nodes {
		if keep(node) {
			kept = append(kept, node)
		}
	}
	return kept
}
