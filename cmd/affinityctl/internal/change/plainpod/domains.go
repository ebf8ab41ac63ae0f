package plainpod

import (
	"fmt"
	"math"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
)

// This file finds a limit that one Pod cannot show: with fewer topology domains than minDomains, each domain takes
// only maxSkew Pods of a workload.

// Domains returns the values that the nodes have for a label.
func Domains(nodes []*corev1.Node, key string) sets.Set[string] {
	domains := sets.New[string]()
	for _, node := range nodes {
		if value, has := node.Labels[key]; has {
			domains.Insert(value)
		}
	}
	return domains
}

// checkDomains records the lowest limit that a spread constraint of the Pod sets.
func (r *Result) checkDomains(pod *corev1.Pod, countDomains func(key string) int) {
	for _, spread := range pod.Spec.TopologySpreadConstraints {
		domains := countDomains(spread.TopologyKey)
		if spread.MinDomains == nil || domains >= int(*spread.MinDomains) {
			continue
		}

		if maxPods := domains * int(spread.MaxSkew); r.Stage == Runs || maxPods < r.MaxPods {
			r.MaxPods = maxPods
			r.stop(Limited, reasonTooFewDomains, fmt.Sprintf("minDomains asks for %d values of %s, and they can use %d", *spread.MinDomains, spread.TopologyKey, domains))
		}
	}
}

// countFutureDomains counts the domains that a class with scalesFromZero can get: those that its selector allows,
// unless all their present nodes reject the Pod.
func countFutureDomains(class *affinityclass.Class, members, accepting []*corev1.Node, key string) int {
	allowed := sets.New[string]()
	for _, term := range class.Scheduling().NodeAffinity.Required.NodeSelectorTerms {
		at := slices.IndexFunc(term.MatchExpressions, func(r corev1.NodeSelectorRequirement) bool {
			return r.Key == key && r.Operator == corev1.NodeSelectorOpIn
		})
		if at < 0 {
			return math.MaxInt
		}
		allowed.Insert(term.MatchExpressions[at].Values...)
	}

	closed := Domains(members, key).Difference(Domains(accepting, key))
	return len(allowed.Difference(closed))
}
