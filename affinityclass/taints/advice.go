package taints

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// This file writes the advice to taint nodes. People follow a first fix without checking its effect, so it must not take
// nodes from a class that needs them.

// AdviceForOtherPlatforms says how to keep the Pods that prefer a default class off the nodes that OtherPlatforms has
// found.
func AdviceForOtherPlatforms(platforms []string, policies *policy.Snapshot, nodes []*corev1.Node) string {
	affected := filter(nodes, func(node *corev1.Node) bool {
		return slices.ContainsFunc(platformKeys, func(key string) bool { return slices.Contains(platforms, key+"="+node.Labels[key]) })
	})

	users := nameClasses(policies, func(class *affinityclass.Class) bool { return hasUsableNode(class, affected) })
	if users != "" {
		return "choose another default, or let class " + users + " tolerate a new taint before those nodes get it; check the effect first"
	}
	// The check comes before the advice, so that a clipped warning never has only the advice.
	return "check the effect first with affinityctl impact -f FILE, and then give those nodes a taint that the class does not tolerate"
}

// AdviceBeforeTainting returns the step that must precede the taints of a reservation, if they would leave another
// class no node. Otherwise it returns "".
func AdviceBeforeTainting(reserver *affinityclass.Class, policies *policy.Snapshot, nodes []*corev1.Node) string {
	tainted := slices.Clone(nodes)
	for i, node := range nodes {
		if reserver.Has(node) {
			tainted[i] = withTaintsOf(reserver, node)
		}
	}

	stranded := nameClasses(policies, func(class *affinityclass.Class) bool {
		return class.Name() != reserver.Name() && hasUsableNode(class, nodes) && !hasUsableNode(class, tainted)
	})
	if stranded == "" {
		return ""
	}
	return fmt.Sprintf("correct the selector of class %s, or first give class %s other nodes; the taint would leave it none", reserver.Name(), stranded)
}

// withTaintsOf returns a shallow copy of a node that has all the taints of a reservation.
func withTaintsOf(reserver *affinityclass.Class, node *corev1.Node) *corev1.Node {
	tainted := *node
	tainted.Spec.Taints = slices.Clone(node.Spec.Taints)
	for _, taint := range reserver.ExclusiveTaints() {
		if !slices.ContainsFunc(node.Spec.Taints, taint.Matches) {
			tainted.Spec.Taints = append(tainted.Spec.Taints, corev1.Taint{Key: taint.Key, Value: taint.Value, Effect: taint.Effect})
		}
	}
	return &tainted
}

// hasUsableNode reports whether a class has one of the nodes, and tolerates its lasting taints.
func hasUsableNode(class *affinityclass.Class, nodes []*corev1.Node) bool {
	members := filter(nodes, class.Has)
	return len(members) > 0 && blockersOfAll(class, members) == nil
}

// nameClasses lists the classes that match, or returns "".
func nameClasses(policies *policy.Snapshot, matches func(*affinityclass.Class) bool) string {
	var names []string
	for _, name := range policies.Names() {
		if class, err := policies.Class(name); err == nil && matches(class) {
			names = append(names, name)
		}
	}
	const maxNames = 2
	return bounded.JoinTruncated(names, maxNames, len(names))
}
