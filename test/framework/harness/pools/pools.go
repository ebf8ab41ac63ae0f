// Package pools builds many reserved pools that share one taint.
package pools

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// Taint is the key of the taint that all pools share.
const Taint = "nvidia.com/gpu"

// Shape lists the label keys of each term by which a class selects its pool.
type Shape [][]string

// Shapes are the shapes whose exclusion needs no more terms for more pools.
func Shapes() map[string]Shape {
	return map[string]Shape{
		"pool":           {{"pool"}},
		"pool and OS":    {{"pool", corev1.LabelOSStable}},
		"pool and zone":  {{"pool", corev1.LabelTopologyZone}},
		"pool and model": {{"pool", "model"}},
		"three labels":   {{"pool", corev1.LabelTopologyZone, "model"}},
		"two terms":      {{"pool", corev1.LabelTopologyZone}, {"team", "model"}},
	}
}

// Node returns a node of pool i. Each pool has its own team, one of three zones and one of four models.
func Node(name string, i int) *corev1.Node {
	node := &corev1.Node{Spec: corev1.NodeSpec{Taints: []corev1.Taint{{Key: Taint, Effect: corev1.TaintEffectNoSchedule}}}}
	node.Name = name
	node.Labels = map[string]string{
		"pool": fmt.Sprint("pool-", i), "team": fmt.Sprint("team-", i), "model": fmt.Sprint("model-", i%4),
		corev1.LabelTopologyZone: fmt.Sprint("zone-", i%3), corev1.LabelOSStable: "linux",
	}
	return node
}

// Classes reserves the first count pools. Class team-N is reserved for the namespace of the same name.
func (s Shape) Classes(count int) (classes []*v1alpha1.AffinityClass) {
	for i := range count {
		labels := Node("", i).Labels
		class := &v1alpha1.AffinityClass{}
		class.Name = labels["team"]
		class.Spec.Tolerations = []v1alpha1.Toleration{{Key: Taint, Operator: corev1.TolerationOpExists}}
		class.Spec.Exclusive = &v1alpha1.Exclusive{
			Taints:     []v1alpha1.ExclusiveTaint{{Key: Taint, Effect: corev1.TaintEffectNoSchedule}},
			Namespaces: []string{class.Name},
		}

		for _, keys := range s {
			var term v1alpha1.NodeSelectorTerm
			for _, key := range keys {
				term.MatchExpressions = append(term.MatchExpressions,
					v1alpha1.NodeSelectorRequirement{Key: key, Operator: corev1.NodeSelectorOpIn, Values: []string{labels[key]}})
			}
			class.Spec.NodeSelectorTerms = append(class.Spec.NodeSelectorTerms, term)
		}
		classes = append(classes, class)
	}
	return classes
}
