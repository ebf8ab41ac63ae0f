package advise

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/lineage/typo"
)

// misspelledLabel is an entry of a node selector that no node has, and the label that its author probably meant.
type misspelledLabel struct{ key, value, meantKey, meantValue string }

func (m misspelledLabel) meant() string { return m.meantKey + "=" + m.meantValue }

// findMisspelledLabel finds an entry whose key or value is a near miss of exactly one that the nodes have.
func findMisspelledLabel(selector map[string]string, nodes []*corev1.Node) (_ misspelledLabel, found bool) {
	for _, key := range slices.Sorted(maps.Keys(selector)) {
		m := misspelledLabel{key, selector[key], key, selector[key]}
		if values := valuesOf(key, nodes); len(values) == 0 {
			m.meantKey = nearestKey(key, nodes)
		} else if !values.Has(m.value) {
			m.meantValue = typo.NearestClass(m.value, sets.List(values))
		}

		isCorrected := m.meantKey != m.key || m.meantValue != m.value
		if isCorrected && valuesOf(m.meantKey, nodes).Has(m.meantValue) && m.meantValue != "" {
			return m, true
		}
	}
	return misspelledLabel{}, false
}

// nearestKey returns the label key of the nodes that a misspelled one stands for, or "".
func nearestKey(key string, nodes []*corev1.Node) string {
	keys := sets.New[string]()
	for _, node := range nodes {
		keys.Insert(slices.Collect(maps.Keys(node.Labels))...)
	}
	return typo.NearestClass(key, sets.List(keys))
}

func valuesOf(key string, nodes []*corev1.Node) sets.Set[string] {
	values := sets.New[string]()
	for _, node := range nodes {
		if value, has := node.Labels[key]; has {
			values.Insert(value)
		}
	}
	return values
}
