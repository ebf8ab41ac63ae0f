package placement_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement"
)

const (
	likesWeb = `{"prefer_with_tag":["web"]}`
	both     = `{"prefer_with_tag":["a"],"prefer_without_tag":["b"]}`
)

// podsWithTag returns many Pods with a tag on one node.
func podsWithTag(name, tag string, many int) (pods []any) {
	for i := range many {
		pods = append(pods, pod(fmt.Sprintf("%s-%s-%d", name, tag, i), on(name), withTags(tag)))
	}
	return pods
}

// formatRanking formats the candidates, best first, as node, tier and score.
func formatRanking(p *placement.Preview) string {
	var all []string
	for _, c := range p.Candidates {
		all = append(all, fmt.Sprintf("%s %+d %d", c.Node, c.Tier, c.Score))
	}
	return strings.Join(all, ", ")
}

func TestTier_Ranking(t *testing.T) {
	busy := func(name string, many int) (pods []any) {
		for i := range many {
			pods = append(pods, pod(fmt.Sprintf("busy-%s-%d", name, i), on(name)))
		}
		return pods
	}
	nodes := []any{node("x"), node("y"), node("z")}
	tests := []struct {
		reason string
		state  []any
		value  string
		want   string
	}{
		{"a preference outranks load", slices.Concat(podsWithTag("x", "web", 1), busy("x", 9)), likesWeb, "x +1 -10, y +0 0, z +0 0"},
		{"within a tier load decides", slices.Concat(podsWithTag("x", "web", 1), podsWithTag("y", "web", 1), busy("x", 2)), likesWeb, "y +1 -1, x +1 -3, z +0 0"},
		{"five tagged Pods outrank one", slices.Concat(podsWithTag("x", "web", 1), podsWithTag("y", "web", 5)), likesWeb, "y +5 -5, x +1 -1, z +0 0"},
		{"tags in another namespace are ignored", []any{pod("w", in("bank"), on("x"), withTags("a")), pod("v", in("bank"), on("y"), withTags("b")), pod("u", on("x")), pod("s", on("z")), pod("r", on("z"))}, both,
			"y +0 -1, x +0 -2, z +0 -2"},
		{"the Pod's own tag is ignored", []any{pod("new", on("x"), withTags("a")), pod("u", on("y")), pod("s", on("z")), pod("r", on("z"))}, both, "x +0 0, y +0 -1, z +0 -2"},
		{"without preferences every node is in tier 0", slices.Concat(podsWithTag("x", "a", 1), podsWithTag("y", "b", 2)), `{}`, "z +0 0, x +0 -1, y +0 -2"},
		{"a requirement adds no score", slices.Concat(podsWithTag("x", "a", 2), podsWithTag("y", "a", 1)), `{"require_with_tag":["a"]}`, "y +0 -1, x +0 -2"},
	}
	for _, tt := range tests {
		t.Run(tt.reason, func(t *testing.T) {
			p := previewLeastLoaded(t, cluster(slices.Concat(nodes, tt.state)...), pod("new", binary(tt.value), translated))
			if diff := cmp.Diff(sortedTies(tt.want), sortedTies(formatRanking(p))); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// sortedTies sorts tied candidates by name, so that tests do not depend on the tie-break hash.
func sortedTies(text string) []string {
	all := strings.Split(text, ", ")
	rank := func(line string) string { _, rest, _ := strings.Cut(line, " "); return rest }
	for from := range all {
		for to := from + 1; to < len(all) && rank(all[to]) == rank(all[from]); to++ {
			slices.Sort(all[from : to+1])
		}
	}
	return all
}

// Only candidates in the highest tier can tie for first place.
func TestTier_WinnerHasHighestTier(t *testing.T) {
	state := append(podsWithTag("x", "web", 1), node("x"), node("y"), node("z"), pod("u", on("y")), pod("s", on("z")))
	p := previewLeastLoaded(t, cluster(state...), pod("new", binary(likesWeb)))
	if p.Winner != "x" || p.Tied != 1 || p.Tie() != nil || len(p.Candidates) != 3 {
		t.Errorf("got %s of %v", p.Winner, formatRanking(p))
	}
	p = previewLeastLoaded(t, cluster(append(state, podsWithTag("y", "web", 1)[0], pod("v", on("x")))...), pod("new", binary(likesWeb)))
	if diff := cmp.Diff([]string{"x", "y"}, p.Tie()); diff != "" {
		t.Errorf("tie of the first tier (-want +got):\n%s\nof %s", diff, formatRanking(p))
	}
}

func TestTier_CandidateListsNeighbours(t *testing.T) {
	s := cluster(node("x"), node("y"), node("z"), pod("two", on("x"), withTags("a")), pod("one", on("x"), withTags("b")), pod("three", on("y"), withTags("c")))
	p := previewLeastLoaded(t, s, pod("new", binary(`{"prefer_with_tag":["a","b"]}`)))
	got := map[string]*placement.Affinity{}
	for _, c := range p.Candidates {
		got[c.Node] = c.Affinity
	}
	want := map[string]*placement.Affinity{"x": {InstanceCount: 2, Considered: []string{"one", "two"}}, "y": {}, "z": {}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// The terms that translate a preference count in the tier and in no other score.
func TestTier_TranslatedPreferenceScoredOnce(t *testing.T) {
	s := cluster(node("x"), node("y"), pod("web", on("x"), withTags("a")), pod("job", on("y"), withTags("b")))
	plain, terms := previewLeastLoaded(t, s, pod("new", binary(both))), previewLeastLoaded(t, s, pod("new", binary(both), translated))
	if diff := cmp.Diff(formatRanking(plain), formatRanking(terms)); diff != "" {
		t.Errorf("with its terms (-without +with):\n%s", diff)
	}
	foreign := pod("new", binary(both), translated, func(p *v1.Pod) {
		p.Spec.Affinity.PodAffinity.PreferredDuringSchedulingIgnoredDuringExecution[0].Weight = 99
	})
	if got, want := formatRanking(previewLeastLoaded(t, s, foreign)), "x +1 98, "; !strings.HasPrefix(got, want) {
		t.Errorf("a term of another weight is the Pod's own: got %s, want %s first", got, want)
	}
}

func TestTier_EmptyValueReadsNoPods(t *testing.T) {
	state := append(podsWithTag("x", "web", 5), node("x"), node("y"))
	for value, want := range map[string]int{`{}`: 0, `{"web":0}`: 0, `{"prefer_with_tag":"unreadable"}`: 0, likesWeb: 5, withWeb: 5, `{"prefer_with_tag":["nobody"]}`: 0} {
		p := previewLeastLoaded(t, cluster(state...), pod("new", withTags("web"), binary(value), translatedIfReadable))
		if p.Neighbours != want {
			t.Errorf("%s: %d Pods were read, want %d", value, p.Neighbours, want)
		}
	}
	p := previewLeastLoaded(t, cluster(state...), pod("new", withTags("web")))
	if p.Neighbours != 0 || p.Candidates[0].Affinity != nil || p.Candidates[0].Tier != 0 || !p.Informative {
		t.Errorf("without a value: %d read, %+v", p.Neighbours, p.Candidates[0].NodeScore)
	}
}

func translatedIfReadable(p *v1.Pod) {
	if _, errs := binaryaffinity.Of(p.Annotations, nil); len(errs) == 0 {
		translated(p)
	}
}

// This is the only test in the package that fails if scoring ignores prefer_without_tag.
func TestRank_PreferWithout(t *testing.T) {
	nodes := []any{node("x"), node("y")}
	for _, tt := range []struct {
		reason, value, want string
		state               []any
	}{
		{"prefer_without_tag outranks load", `{"prefer_without_tag":["noisy"]}`, "y +0 -2, x -1 -1",
			append(podsWithTag("x", "noisy", 1), pod("u", on("y")), pod("s", on("y")))},
		{"three preferred Pods and one avoided Pod outrank one preferred Pod", both, "x +2 -4, y +1 -1",
			slices.Concat(podsWithTag("x", "a", 3), podsWithTag("x", "b", 1), podsWithTag("y", "a", 1))},
		{"a preferred and an avoided Pod cancel out", both, "y +0 0, x +0 -2", slices.Concat(podsWithTag("x", "a", 1), podsWithTag("x", "b", 1))},
		{"a weighted value ranks like its binary form", `{"a":7,"b":-7}`, "x +2 -4, y -1 -1",
			slices.Concat(podsWithTag("x", "a", 3), podsWithTag("x", "b", 1), podsWithTag("y", "b", 1))},
	} {
		t.Run(tt.reason, func(t *testing.T) {
			if got := formatRanking(previewLeastLoaded(t, cluster(append(tt.state, nodes...)...), pod("new", binary(tt.value), translated))); got != tt.want {
				t.Errorf("got %s, want %s", got, tt.want)
			}
		})
	}
	t.Run("weights of one magnitude and both signs rank as their binary value", func(t *testing.T) {
		checkSameRanking(t, func(random *rand.Rand) int64 { return random.Int64N(3) - 1 })
	})
	t.Run("not informative if the only node without the tag was dropped", func(t *testing.T) {
		s := cluster(slices.Concat([]any{node("x", cordoned), node("y"), node("z")}, podsWithTag("y", "b", 1), podsWithTag("z", "b", 1))...)
		p := previewLeastLoaded(t, s, pod("new", binary(both)))
		if p.Informative || p.AffineNode != "x" {
			t.Errorf("got %v, %q of %q", p.Informative, p.InformativeReason, p.AffineNode)
		}
	})
}

// weightedScores scores each node by the deprecated weighted syntax, as the sum of the weights of its Pods'
// tags.
func weightedScores(weights map[string]int64, on map[string][]string) map[string]int64 {
	sums := map[string]int64{}
	for name, tags := range on {
		for _, tag := range tags {
			sums[name] += weights[tag]
		}
	}
	return sums
}

// randomTaggedPods places tagged Pods randomly on five nodes.
func randomTaggedPods(random *rand.Rand) (there map[string][]string, state []any) {
	there = map[string][]string{}
	for i := range 5 {
		name := fmt.Sprintf("n%d", i)
		state, there[name] = append(state, node(name)), nil
		for j := range random.IntN(6) {
			tag := string(rune('a' + random.IntN(3)))
			there[name] = append(there[name], tag)
			state = append(state, pod(fmt.Sprintf("p-%d-%d", i, j), on(name), withTags(tag)))
		}
	}
	return there, state
}

// If all weights have the same magnitude, a weighted value ranks like its binary equivalent. Each
// tier is the sum of the weights divided by that magnitude.
func TestWeighted_EqualMagnitudesRankLikeBinary(t *testing.T) {
	checkSameRanking(t, func(random *rand.Rand) int64 { return random.Int64N(2) })
}

func checkSameRanking(t *testing.T, sign func(*rand.Rand) int64) {
	random := rand.New(rand.NewPCG(7, 7))
	for range 200 {
		magnitude, weights := 1+random.Int64N(100), map[string]int64{}
		for _, tag := range []string{"a", "b", "c"} {
			weights[tag] = magnitude * sign(random)
		}
		there, state := randomTaggedPods(random)
		text, _ := json.Marshal(weights)
		parsed, _ := binaryaffinity.Parse(string(text), nil)
		s, sums := cluster(state...), weightedScores(weights, there)
		weighted, equivalent := previewLeastLoaded(t, s, pod("new", binary(string(text)))), previewLeastLoaded(t, s, pod("new", binary(parsed.Value.String())))
		if diff := cmp.Diff(formatRanking(weighted), formatRanking(equivalent)); diff != "" {
			t.Fatalf("seed 7,7: %s and %s rank differently:\n%s", text, parsed.Value, diff)
		}
		for i, c := range weighted.Candidates {
			if c.Tier*magnitude != sums[c.Node] {
				t.Fatalf("seed 7,7: %s on %s: tier %d, by weight %d", text, c.Node, c.Tier, sums[c.Node])
			}
			if i > 0 && sums[c.Node] > sums[weighted.Candidates[i-1].Node] {
				t.Fatalf("seed 7,7: %s: %s is out of order in %s", text, c.Node, formatRanking(weighted))
			}
		}
	}
}

// With different magnitudes, conversion changes the order. That is intended.
func TestWeighted_MixedMagnitudesRankDifferently(t *testing.T) {
	weights := map[string]int64{"a": 100, "b": 1}
	state := slices.Concat([]any{node("x"), node("y")}, podsWithTag("x", "a", 1), podsWithTag("y", "b", 2))
	sums := weightedScores(weights, map[string][]string{"x": {"a"}, "y": {"b", "b"}})
	p := previewLeastLoaded(t, cluster(state...), pod("new", binary(`{"a":100,"b":1}`)))
	if got, want := formatRanking(p), "y +2 -2, x +1 -1"; sums["x"] <= sums["y"] || got != want {
		t.Errorf("by weight %v; got %s, want %s", sums, got, want)
	}
}
