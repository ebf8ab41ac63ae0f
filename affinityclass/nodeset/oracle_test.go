package nodeset

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
)

// formula holds the arguments of Of, so that the scheduler's matcher can evaluate them too.
type formula struct {
	Labels   map[string]string
	Selector *corev1.NodeSelector
}

func (f formula) set() Set { return Of(f.Labels, f.Selector) }

// oracle matches nodes as the scheduler does.
type oracle []nodeaffinity.RequiredNodeAffinity

func newOracle(formulas ...formula) oracle {
	var o oracle
	for _, f := range formulas {
		affinity := &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: f.Selector}}
		o = append(o, nodeaffinity.NewRequiredNodeAffinity(f.Labels, affinity))
	}
	return o
}

func (o oracle) match(node *corev1.Node) bool {
	return slices.ContainsFunc(o, func(r nodeaffinity.RequiredNodeAffinity) bool {
		matched, _ := r.Match(node) // an invalid term matches nothing
		return matched
	})
}

// world is a set of nodes large enough to distinguish the given formulas. For each key it has
// absence, every mentioned value, an unmentioned word, and unmentioned integers at, below and above
// each bound.
type world struct {
	keys   []string
	values [][]string
	names  []string
}

func newWorld(formulas ...formula) world {
	values := map[string]map[string]bool{}
	names := map[string]bool{"fresh": true}
	see := func(key string, list ...string) {
		if values[key] == nil {
			values[key] = map[string]bool{"fresh": true}
		}
		for _, v := range list {
			values[key][v] = isLabelValue(v)
		}
	}
	for _, f := range formulas {
		for key, value := range f.Labels {
			see(key, value)
		}
		for _, term := range terms(f.Selector) {
			for _, r := range term.MatchExpressions {
				see(r.Key, slices.Concat(r.Values, integersAround(r))...)
			}
			for _, r := range term.MatchFields {
				for _, name := range r.Values {
					names[name] = isNodeName(name)
				}
			}
		}
	}
	w := world{names: sortedValues(names)}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if isLabelKey(key) {
			w.keys, w.values = append(w.keys, key), append(w.values, sortedValues(values[key]))
		}
	}
	return w
}

func terms(s *corev1.NodeSelector) []corev1.NodeSelectorTerm {
	if s == nil {
		return nil
	}
	return s.NodeSelectorTerms
}

func sortedValues(set map[string]bool) []string {
	maps.DeleteFunc(set, func(_ string, valid bool) bool { return !valid })
	return slices.Sorted(maps.Keys(set))
}

// integersAround returns the integers next to a bound in their shortest and longest spellings. No generated
// formula uses the longest.
func integersAround(r corev1.NodeSelectorRequirement) []string {
	if r.Operator != corev1.NodeSelectorOpGt && r.Operator != corev1.NodeSelectorOpLt {
		return nil
	}
	var list []string
	for _, v := range r.Values {
		if n, ok := parseInteger(v); ok && n < math.MaxInt64 {
			for _, near := range []int64{max(n-1, 0), n, n + 1} {
				plain := strconv.FormatInt(near, 10)
				list = append(list, plain, strings.Repeat("0", maxValue-len(plain))+plain)
			}
		}
	}
	return list
}

// size returns the number of nodes in the world.
func (w world) size() int {
	n := len(w.names)
	for _, values := range w.values {
		if n *= 1 + len(values); n > 1<<30 {
			break
		}
	}
	return n
}

// smallest returns the fewest labels of any node in the world that is in inner but not in outer, or
// none if there is no such node.
func (w world) smallest(inner, outer oracle) int {
	h := &bruteForceSearch{world: w, inner: inner, outer: outer, best: math.MaxInt}
	h.node.Labels = map[string]string{}
	h.label(0)
	if h.best == math.MaxInt {
		return none
	}
	return h.best
}

type bruteForceSearch struct {
	world
	inner, outer oracle
	node         corev1.Node
	best         int
}

func (h *bruteForceSearch) label(i int) {
	if len(h.node.Labels) >= h.best {
		return
	}
	if i == len(h.keys) {
		h.checkNode()
		return
	}
	h.label(i + 1)
	for _, value := range h.values[i] {
		h.node.Labels[h.keys[i]] = value
		h.label(i + 1)
	}
	delete(h.node.Labels, h.keys[i])
}

func (h *bruteForceSearch) checkNode() {
	for _, name := range h.names {
		h.node.Name = name
		if h.inner.match(&h.node) && !h.outer.match(&h.node) {
			h.best = len(h.node.Labels)
			return
		}
	}
}

// isWitness reports whether the witness is in inner but not in outer. A witness without a name must be
// so under every name.
func (w world) isWitness(witness Witness, inner, outer oracle) bool {
	names := w.names
	if witness.Name != "" {
		names = []string{witness.Name}
	}
	return !slices.ContainsFunc(names, func(name string) bool {
		node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: witness.Labels}}
		return !inner.match(node) || outer.match(node)
	})
}
