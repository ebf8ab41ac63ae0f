package taints

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
)

var platformKeys = []string{corev1.LabelArchStable, corev1.LabelOSStable}

// OtherPlatforms returns labels such as "kubernetes.io/arch=arm64" for the architectures and operating systems that a
// class lacks, and that have a node without a taint which would stop its Pods. A Pod that only prefers the class can run
// on such a node, where its image may not work.
func OtherPlatforms(class *affinityclass.Class, nodes []*corev1.Node) (labels []string) {
	members := filter(nodes, class.Has)
	reachable := filter(nodes, func(node *corev1.Node) bool {
		return blockersOfAll(class, []*corev1.Node{node}) == nil
	})

	for _, key := range platformKeys {
		own := labelValues(members, key)
		for _, value := range labelValues(reachable, key) {
			// Only the selector shows the platform of a class that has no nodes now.
			platform := affinityclass.NewChecker(affinityclass.Constraints{NodeSelector: map[string]string{key: value}})
			differsFromMembers := len(own) > 0 && !slices.Contains(own, value)
			if differsFromMembers || platform.ConflictsWith(class) {
				labels = append(labels, key+"="+value)
			}
		}
	}
	return labels
}

// GainedPlatform returns a label such as "kubernetes.io/arch=arm64" for an operating system or architecture that only the
// nodes after a change have, or "". The selectors of the former classes count too, because a class may have had no node.
// If nothing shows the former platform, none is gained.
func GainedPlatform(formerClasses []*affinityclass.Class, before, after []*corev1.Node) string {
	for _, key := range []string{corev1.LabelOSStable, corev1.LabelArchStable} {
		known := labelValues(before, key)
		for _, class := range formerClasses {
			for selected, value := range class.Scheduling().NodeSelector {
				if affinityclass.StableLabel(selected) == key && value != "" {
					known = append(known, value)
				}
			}
		}
		if len(known) == 0 {
			continue
		}

		for _, node := range after {
			if value := node.Labels[key]; value != "" && !slices.Contains(known, value) {
				return key + "=" + value
			}
		}
	}
	return ""
}

// labelValues returns the sorted values that the nodes have for a label.
func labelValues(nodes []*corev1.Node, key string) []string {
	values := map[string]bool{}
	for _, node := range nodes {
		if value := node.Labels[key]; value != "" {
			values[value] = true
		}
	}
	return slices.Sorted(maps.Keys(values))
}
