package taints

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
)

// MissingToleration describes a class that keeps its own Pods off the nodes that it is meant for.
type MissingToleration struct {
	// Problem continues a sentence whose subject is the class.
	Problem string
	Fix     string
}

// FindMissingToleration returns the first of these mistakes in a class, or nil:
//
//   - It does not tolerate one of its own exclusive taints.
//   - It tolerates none of its nodes.
//   - It tolerates none of the nodes that one of its preferred terms selects.
func FindMissingToleration(class *affinityclass.Class, nodes []*corev1.Node) *MissingToleration {
	const staysPending = "so a Pod without its own toleration will stay Pending"

	for _, taint := range class.ExclusiveTaints() {
		tolerates := func(t corev1.Toleration) bool {
			value := cmp.Or(taint.Value, t.Value) // an exclusive taint without a value stands for any
			return t.ToleratesTaint(logr.Discard(), &corev1.Taint{Key: taint.Key, Value: value, Effect: taint.Effect}, enableComparisonOperators)
		}
		if !slices.ContainsFunc(tolerationsOf(class), tolerates) {
			return &MissingToleration{
				Problem: fmt.Sprintf("does not tolerate the taint %s of its reserved nodes, %s", taint, staysPending),
				Fix:     "add one to spec.tolerations",
			}
		}
	}

	members := filter(nodes, class.Has)
	if taint, blocked := blockerOfAll(class, members); blocked {
		return &MissingToleration{Problem: "tolerates none of its nodes, " + staysPending, Fix: tolerateFix(taint)}
	}

	for _, term := range class.Scheduling().NodeAffinity.Preferred {
		selector := nodeaffinity.NewLazyErrorNodeSelector(&corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{term.Preference}})
		preferred := filter(members, func(node *corev1.Node) bool {
			matches, _ := selector.Match(node) // an invalid term matches nothing
			return matches
		})
		if taint, blocked := blockerOfAll(class, preferred); blocked {
			return &MissingToleration{Problem: "prefers nodes whose taints it does not tolerate, so that preference has no effect", Fix: tolerateFix(taint)}
		}
	}
	return nil
}

// tolerateFix is conditional, because the taint may reserve the nodes for other Pods.
func tolerateFix(taint string) string {
	return fmt.Sprintf("if its Pods should run there, add a toleration for %s to spec.tolerations", taint)
}

// blockerOfAll reports whether there are nodes and each has a lasting taint that the class does not tolerate. It
// returns the first such taint by name.
func blockerOfAll(class *affinityclass.Class, nodes []*corev1.Node) (taint string, blocked bool) {
	var names []string
	for _, node := range nodes {
		lasting := slices.DeleteFunc(Blocking(class, node), func(t corev1.Taint) bool { return IsTransient(t.Key) })
		if len(lasting) == 0 {
			return "", false
		}
		names = append(names, lasting[0].ToString())
	}
	if len(names) == 0 {
		return "", false
	}
	return slices.Min(names), true
}

func filter(nodes []*corev1.Node, keep func(*corev1.Node) bool) (kept []*corev1.Node) {
	for _, node := range nodes {
		if keep(node) {
			kept = append(kept, node)
		}
	}
	return kept
}
