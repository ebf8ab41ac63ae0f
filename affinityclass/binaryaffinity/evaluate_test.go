package binaryaffinity_test

import (
	"encoding/json"
	"fmt"
	"iter"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
)

func value(t testing.TB, text string) binaryaffinity.Value {
	t.Helper()
	parsed, errs := binaryaffinity.Parse(text, at())
	if len(errs) > 0 {
		t.Fatal(errs)
	}
	return parsed.Value
}

func ask(t testing.TB, text string) binaryaffinity.Request {
	return binaryaffinity.Request{Value: value(t, text), Requester: binaryaffinity.Requester{Namespace: "shop", Name: "new", UID: "new-uid"}}
}

func pod(name, node string, tags ...string) binaryaffinity.Placed {
	return binaryaffinity.Placed{Namespace: "shop", Name: name, UID: name + "-uid", Node: node, Tags: tags}
}

func all(pods ...binaryaffinity.Placed) iter.Seq[*binaryaffinity.Placed] {
	return func(yield func(*binaryaffinity.Placed) bool) {
		for i := range pods {
			if !yield(&pods[i]) {
				return
			}
		}
	}
}

func TestNeighbour_Exclusions(t *testing.T) {
	change := func(f func(*binaryaffinity.Placed)) binaryaffinity.Placed {
		p := pod("old", "n1", "web")
		f(&p)
		return p
	}
	for name, test := range map[string]struct {
		p    binaryaffinity.Placed
		want bool
	}{
		"a placed Pod of the namespace with a tag is one": {change(func(*binaryaffinity.Placed) {}), true},
		"not one that is finished":                        {change(func(p *binaryaffinity.Placed) { p.Finished = true }), false},
		"not one that has no node yet":                    {change(func(p *binaryaffinity.Placed) { p.Node = "" }), false},
		"not the Pod itself by uid, whatever its name":    {change(func(p *binaryaffinity.Placed) { p.UID = "new-uid" }), false},
		"not the Pod itself by name where no uid is known": {change(func(p *binaryaffinity.Placed) {
			p.UID, p.Name = "", "new"
		}), false},
		"a predecessor of the same name is one":  {change(func(p *binaryaffinity.Placed) { p.Name = "new" }), true},
		"not one without tags":                   {change(func(p *binaryaffinity.Placed) { p.Tags = nil }), false},
		"not one of another namespace":           {change(func(p *binaryaffinity.Placed) { p.Namespace = "bank" }), false},
		"not one of another namespace, its name": {change(func(p *binaryaffinity.Placed) { p.Namespace, p.Name, p.UID = "bank", "new", "" }), false},
	} {
		t.Run(name, func(t *testing.T) {
			with, without, draw := ask(t, `{"require_with_tag":["web"]}`), ask(t, `{"require_without_tag":["web"]}`), ask(t, `{"prefer_with_tag":["web"]}`)
			if got := with.Requester.Neighbour(&test.p); got != test.want {
				t.Errorf("a neighbour: %v", got)
			}
			if fits := with.Evaluate(all(test.p)).Refusal == (binaryaffinity.Refusal{}); fits != test.want {
				t.Errorf("satisfies: %v", fits)
			}
			if trips := without.Evaluate(all(test.p)).Refusal != (binaryaffinity.Refusal{}); trips != test.want {
				t.Errorf("trips: %v", trips)
			}
			if scores := draw.Evaluate(all(test.p)).Score != 0; scores != test.want {
				t.Errorf("scores: %v", scores)
			}
		})
	}
}

func TestNeighbour_ManifestWithoutUIDIsThePodOfItsName(t *testing.T) {
	requester := binaryaffinity.Requester{Namespace: "shop", Name: "web"}
	if requester.Neighbour(new(pod("web", "n1", "web"))) {
		t.Error("the Pod is its own neighbour")
	}
}

func TestNeighbour_UnnamedPodsAreDistinct(t *testing.T) {
	requester := binaryaffinity.Requester{Namespace: "shop"}
	if !requester.Neighbour(new(pod("", "n1", "web"))) {
		t.Error("two Pods without names count as the same Pod")
	}
}

func TestLook_Refusals(t *testing.T) {
	for name, test := range map[string]struct {
		value string
		pods  []binaryaffinity.Placed
		want  string
	}{
		"nothing asked":                       {`{}`, nil, ""},
		"alone and to be with nobody":         {`{"require_without_tag":["a"]}`, nil, ""},
		"with, and nobody there":              {`{"require_with_tag":["a"]}`, nil, "require_with_tag a: no Pod on the node has this tag"},
		"with, and another tag there":         {`{"require_with_tag":["a"]}`, []binaryaffinity.Placed{pod("x", "n", "b")}, "require_with_tag a: no Pod on the node has this tag"},
		"with, and there":                     {`{"require_with_tag":["a"]}`, []binaryaffinity.Placed{pod("x", "n", "a")}, ""},
		"two tags, on two Pods":               {`{"require_with_tag":["a","b"]}`, []binaryaffinity.Placed{pod("x", "n", "a"), pod("y", "n", "b")}, "require_with_tag: no single Pod on the node has all the tags"},
		"two tags, on one Pod":                {`{"require_with_tag":["a","b"]}`, []binaryaffinity.Placed{pod("x", "n", "a"), pod("y", "n", "a", "b")}, ""},
		"without, and there":                  {`{"require_without_tag":["a","b"]}`, []binaryaffinity.Placed{pod("x", "n", "b"), pod("y", "n", "a")}, "require_without_tag a: a Pod on the node has this tag"},
		"without, and the second there":       {`{"require_without_tag":["a","b"]}`, []binaryaffinity.Placed{pod("x", "n", "b")}, "require_without_tag b: a Pod on the node has this tag"},
		"with and without, on the same Pod":   {`{"require_with_tag":["a"],"require_without_tag":["b"]}`, []binaryaffinity.Placed{pod("x", "n", "a", "b")}, "require_without_tag b: a Pod on the node has this tag"},
		"a preference refuses nothing":        {`{"prefer_with_tag":["a"],"prefer_without_tag":["b"]}`, []binaryaffinity.Placed{pod("x", "n", "b")}, ""},
		"with, by label value it is the same": {`{"require_with_tag":["a"]}`, []binaryaffinity.Placed{pod("x", "n", binaryaffinity.TagsOf(map[string]string{"tag.affinity.cozystack.io/a": "no"})...)}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(test.want, ask(t, test.value).Evaluate(all(test.pods...)).Refusal.String()); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestFirstOfGroup_OnlyOwnMissingTags(t *testing.T) {
	a := ask(t, `{"require_with_tag":["db","web"]}`)
	nobody := func(string) bool { return false }
	if diff := cmp.Diff([]string{"web"}, a.FirstOfGroup([]string{"web"}, nobody)); diff != "" {
		t.Error(diff)
	}
	seeded := func(tag string) bool { return tag == "web" }
	if got := a.FirstOfGroup([]string{"web"}, seeded); got != nil {
		t.Errorf("a group that is begun waits for %v", got)
	}
}

const both = `{"prefer_with_tag":["a"],"prefer_without_tag":["b"]}`

// scoreCase is a test case: a value, the Pods on a node and the expected result.
type scoreCase struct {
	value string
	pods  []binaryaffinity.Placed
	want  binaryaffinity.NodeResult
}

func (s scoreCase) check(t *testing.T) {
	if diff := cmp.Diff(s.want, ask(t, s.value).Evaluate(all(s.pods...))); diff != "" {
		t.Error(diff)
	}
}

func TestLook_ScoreSumsNeighboursAndTags(t *testing.T) {
	a := func(name string) binaryaffinity.Placed { return pod(name, "n", "a") }
	for name, test := range map[string]scoreCase{
		"nobody there":                          {both, nil, binaryaffinity.NodeResult{}},
		"one with and none without is less":     {both, []binaryaffinity.Placed{a("1")}, binaryaffinity.NodeResult{Score: 1, InstanceCount: 1, Considered: []string{"1"}}},
		"five weigh more than one":              {`{"prefer_with_tag":["a"]}`, []binaryaffinity.Placed{a("1"), a("2"), a("3"), a("4"), a("5")}, binaryaffinity.NodeResult{Score: 5, InstanceCount: 5, Considered: []string{"1", "2", "3", "4", "5"}}},
		"both tags on one Pod, it counts twice": {`{"prefer_with_tag":["a","b"]}`, []binaryaffinity.Placed{pod("1", "n", "a", "b")}, binaryaffinity.NodeResult{Score: 2, InstanceCount: 1, Considered: []string{"1"}}},
		"what is required scores nothing":       {`{"require_with_tag":["a"]}`, []binaryaffinity.Placed{a("1")}, binaryaffinity.NodeResult{}},
		"other tags score nothing":              {both, []binaryaffinity.Placed{pod("1", "n", "c")}, binaryaffinity.NodeResult{}},
	} {
		t.Run(name, test.check)
	}
}

// This is the only test in the package that fails if scoring ignores prefer_without_tag.
func TestLook_PreferWithout(t *testing.T) {
	a := func(name string) binaryaffinity.Placed { return pod(name, "n", "a") }
	b := func(name string) binaryaffinity.Placed { return pod(name, "n", "b") }
	for name, test := range map[string]scoreCase{
		"three with outvote one without":       {both, []binaryaffinity.Placed{a("1"), b("4"), a("3"), a("2")}, binaryaffinity.NodeResult{Score: 2, InstanceCount: 4, Considered: []string{"1", "2", "3", "4"}}},
		"avoided, each counts against":         {`{"prefer_without_tag":["b"]}`, []binaryaffinity.Placed{b("1"), b("2")}, binaryaffinity.NodeResult{Score: -2, InstanceCount: 2, Considered: []string{"1", "2"}}},
		"for and against cancel, and are seen": {both, []binaryaffinity.Placed{pod("1", "n", "a", "b")}, binaryaffinity.NodeResult{InstanceCount: 1, Considered: []string{"1"}}},
	} {
		t.Run(name, test.check)
	}
	t.Run("weights of one magnitude and both signs keep their order", func(t *testing.T) {
		checkOrderKept(t, func(random *rand.Rand) int64 { return random.Int64N(3) - 1 })
	})
}

func TestLook_EmptyValueReadsNoPods(t *testing.T) {
	got := ask(t, `{}`).Evaluate(func(func(*binaryaffinity.Placed) bool) { t.Error("a neighbour was read") })
	if diff := cmp.Diff(binaryaffinity.NodeResult{}, got); diff != "" {
		t.Error(diff)
	}
}

// weightedScore scores by the deprecated weighted syntax, as the sum of the tags' weights.
func weightedScore(weights map[string]int64, pods []binaryaffinity.Placed) (sum int64) {
	for i := range pods {
		for tag, weight := range weights {
			if pods[i].HasTag(tag) {
				sum += weight
			}
		}
	}
	return sum
}

func TestWeighted_EqualMagnitudesKeepOrder(t *testing.T) {
	checkOrderKept(t, func(random *rand.Rand) int64 { return random.Int64N(2) })
}

func checkOrderKept(t *testing.T, sign func(*rand.Rand) int64) {
	random := rand.New(rand.NewPCG(3, 5))
	for range 5_000 {
		magnitude, weights := random.Int64N(100)+1, map[string]int64{}
		for _, tag := range []string{"a", "b", "c"} {
			weights[tag] = magnitude * sign(random)
		}
		one, two := randomPods(random), randomPods(random)
		text, _ := json.Marshal(weights)
		a := ask(t, string(text))
		binary := a.Evaluate(all(one...)).Score - a.Evaluate(all(two...)).Score
		if weighted := weightedScore(weights, one) - weightedScore(weights, two); weighted != magnitude*binary {
			t.Fatalf("%s: %d and %d for %v and %v", text, weighted, binary, one, two)
		}
	}
}

func randomPods(random *rand.Rand) (pods []binaryaffinity.Placed) {
	for i := range random.IntN(6) {
		p := pod(fmt.Sprint(i), "n")
		for _, tag := range []string{"a", "b", "c"} {
			if random.IntN(2) == 0 {
				p.Tags = append(p.Tags, tag)
			}
		}
		pods = append(pods, p)
	}
	return pods
}

func TestWeighted_MixedMagnitudesChangeOrder(t *testing.T) {
	weights := map[string]int64{"a": 100, "b": 1}
	a := ask(t, `{"a": 100, "b": 1}`)
	hasA, hasB := []binaryaffinity.Placed{pod("1", "n", "a")}, []binaryaffinity.Placed{pod("2", "n", "b")}
	if weightedScore(weights, hasA) <= weightedScore(weights, hasB) {
		t.Error("by weight, a must win")
	}
	if got, want := a.Evaluate(all(hasA...)).Score, a.Evaluate(all(hasB...)).Score; got != want || got != 1 {
		t.Errorf("binary, they score %d and %d, wanted 1 and 1", got, want)
	}
}
