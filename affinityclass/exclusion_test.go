package affinityclass_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/pools"
)

func TestExclude_AgreesWithBruteForce(t *testing.T) {
	random, nodes := rand.New(rand.NewPCG(draws.Seed(t), 2)), allNodes()
	for range draws.Size(2000, 50_000) {
		var classes []*affinityclass.Class
		var specs [][]byte
		reserved := map[*corev1.Node]bool{}
		for count := 1 + random.IntN(4); len(classes) < count; {
			selector, terms := randomConstraints(random, false)
			spec, err := json.Marshal(map[string]any{"nodeSelector": selector, "nodeSelectorTerms": terms})
			if err != nil {
				t.Fatal(err)
			}
			if strings.Contains(string(spec), "Gt") || strings.Contains(string(spec), "Lt") {
				continue
			}

			classes, specs = append(classes, compileSpec(t, "c", spec)), append(specs, spec)
			matches := schedulerMatcher(requiring(selector, terms))
			for _, node := range nodes {
				reserved[node] = reserved[node] || matches(node)
			}
		}

		exclusion, err := affinityclass.Exclude(classes...)
		if err != nil {
			t.Fatalf("%s: %v", specs, err)
		}
		matchingTerms := countMatchingTerms(exclusion, nodes)
		own := nodes[random.IntN(len(nodes))]
		pinned := affinityclass.ExcludeForNode(own, classes...)
		if (pinned == nil) != reserved[own] || (pinned != nil && !pinned.Has(own)) {
			t.Fatalf("%s: the exclusion for %s %v is %s", specs, own.Name, own.Labels, pinned)
		}

		for _, node := range nodes {
			if count := matchingTerms[node]; count > 1 || (count == 0) != reserved[node] {
				t.Fatalf("%s: %s %v matches %d terms of %s", specs, node.Name, node.Labels, count, exclusion)
			}
			if pinned != nil && reserved[node] && pinned.Has(node) {
				t.Fatalf("%s: the reserved node %s %v matches %s", specs, node.Name, node.Labels, pinned)
			}
		}
	}
}

// countMatchingTerms counts a class without node affinity as one term that has every node.
func countMatchingTerms(class *affinityclass.Class, nodes []*corev1.Node) map[*corev1.Node]int {
	alternatives := [][]corev1.NodeSelectorTerm{nil}
	if class.HasTerms() {
		alternatives = slices.Collect(slices.Chunk(class.Scheduling().NodeAffinity.Required.NodeSelectorTerms, 1))
	}

	counts := map[*corev1.Node]int{}
	for _, term := range alternatives {
		matches := schedulerMatcher(requiring(nil, term))
		for _, node := range nodes {
			if matches(node) {
				counts[node]++
			}
		}
	}
	return counts
}

func TestExclude_IsSmallAndEndsWithTheGeneralTerm(t *testing.T) {
	maxTerms := map[string]int{"pool": 1, "pool and OS": 2, "pool and zone": 4, "pool and model": 5, "three labels": 17, "two terms": 20}
	for name, shape := range pools.Shapes() {
		for _, count := range []int{1, 2, 100} {
			exclusion, err := affinityclass.Exclude(policy.New(shape.Classes(count)...).Exclusive()...)
			if err != nil {
				t.Fatalf("%d of %s: %v", count, name, err)
			}
			terms := exclusion.Scheduling().NodeAffinity.Required.NodeSelectorTerms
			if len(terms) > maxTerms[name] {
				t.Errorf("%d of %s: got %d terms, want at most %d", count, name, len(terms), maxTerms[name])
			}

			if name == "two terms" && count < 100 {
				continue // with so few pools, nothing shows whether the team or the model identifies one
			}
			last := terms[len(terms)-1:]
			for i := count; i < count+12; i++ {
				ordinary := pools.Node("ordinary", i)
				if !schedulerMatcher(requiring(nil, last))(ordinary) {
					t.Errorf("%d of %s: the last term lacks the node %v: %v", count, name, ordinary.Labels, last)
				}
			}
		}
	}
}

func TestExclude_PoolsWithKeysOfTheirOwn(t *testing.T) {
	for selector, fits := range map[string]bool{
		"team-%d: reserved, kubernetes.io/os: linux": true,
		"team-%d: reserved, rack-%[1]d: reserved":    false, // each class doubles the terms
	} {
		var classes []*affinityclass.Class
		for i := range 100 {
			classes = append(classes, compileSpec(t, "c", fmt.Appendf(nil, "nodeSelector: {"+selector+"}", i)))
		}
		exclusion, err := affinityclass.Exclude(classes...)
		if (err == nil) != fits || (fits && !strings.HasPrefix(exclusion.String(), "kubernetes.io/os NotIn [linux] or ")) {
			t.Errorf("%s: got %s, %v", selector, exclusion, err)
		}
	}
}

func TestExcludeForNode_WorksForANumericClass(t *testing.T) {
	class := compileSpec(t, "old", []byte(`nodeSelectorTerms: [{}, {matchExpressions: [{key: a, operator: Lt, values: ["2"]}]}]`))
	if class.Excludable() {
		t.Error("a class with Lt counts as excludable for every node")
	}
	reserved := slices.DeleteFunc(allNodes(), func(node *corev1.Node) bool { return !class.Has(node) })
	for _, node := range slices.DeleteFunc(allNodes(), class.Has) {
		if got := affinityclass.ExcludeForNode(node, class); got == nil || !got.Has(node) || slices.ContainsFunc(reserved, got.Has) {
			t.Errorf("node %v: got %s", node.Labels, got)
		}
	}
}
