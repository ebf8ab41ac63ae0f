package conformance_test

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/apis/config"
	"k8s.io/kubernetes/pkg/scheduler/apis/config/scheme"
	"k8s.io/kubernetes/pkg/scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/names"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/schedulerconfig"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// pluginScore is a plugin's score for a node, before normalization and after weighting.
type pluginScore struct{ Raw, Weighted int64 }

// scores holds scores by node and plugin. Zero scores are omitted.
type scores map[string]map[string]pluginScore

func (s scores) set(node, plugin string, g pluginScore) {
	if s[node] == nil {
		s[node] = map[string]pluginScore{}
	}
	if g != (pluginScore{}) {
		s[node][plugin] = g
	}
}

// String formats the scores canonically, so that they can be compared as text.
func (s scores) String() string {
	var text strings.Builder
	for _, node := range slices.Sorted(maps.Keys(s)) {
		fmt.Fprintf(&text, "%s:", node)
		for _, plugin := range slices.Sorted(maps.Keys(s[node])) {
			fmt.Fprintf(&text, " %s %+v", plugin, s[node][plugin])
		}
		text.WriteString("\n")
	}
	return text.String()
}

// Every plugin's score for every feasible node must equal kube-scheduler's, under random
// configurations.
func TestScores_MatchKubeScheduler(t *testing.T) {
	start, n := first(t), scoreCases()
	nodes, bad, met := 0, 0, map[string]int{}
	for i := range n {
		number := start + int64(i)
		c := generateScoredScene(number)
		want, got := theirScores(t, c), ourScores(t, c)
		for _, plugins := range want {
			nodes++
			for plugin := range plugins {
				met[plugin]++
			}
		}
		if want.String() == got.String() {
			continue
		}
		reportScores(t, number, c)
		if bad++; bad == maxFailures {
			t.Fatal("given up")
		}
	}
	t.Logf("%d cases from -seed %d: %d disagreements, %d nodes scored; by plugin that gave some of them more than 0: %v", n, start, bad, nodes, met)
	for _, plugin := range scorePlugins() {
		if met[plugin] == 0 && n > 100 {
			t.Errorf("%s never scored: nothing was compared", plugin)
		}
	}
}

// scoreCases returns the number of cases.
func scoreCases() int {
	switch {
	case *cases > 0:
		return *cases
	case draws.Long():
		return 100_000
	default:
		return 3_000
	}
}

// scorePlugins returns the names of the score plugins.
func scorePlugins() []string {
	return []string{names.NodeResourcesFit, names.NodeResourcesBalancedAllocation, names.ImageLocality, names.InterPodAffinity,
		names.NodeAffinity, names.PodTopologySpread, names.TaintToleration, names.VolumeBinding, names.DynamicResources}
}

// loadProfile returns the first profile of a configuration as kube-scheduler loads it, with
// preemption disabled.
func loadProfile(t testing.TB, text []byte) *config.KubeSchedulerProfile {
	t.Helper()
	object, _, err := scheme.Codecs.UniversalDecoder().Decode(text, nil, nil)
	if err != nil {
		t.Fatalf("%v of\n%s", err, text)
	}
	profile := object.(*config.KubeSchedulerConfiguration).Profiles[0]
	profile.Plugins.MultiPoint.Enabled = slices.DeleteFunc(profile.Plugins.MultiPoint.Enabled, func(p config.Plugin) bool {
		return p.Name == names.DefaultPreemption
	})
	return &profile
}

func theirScores(t testing.TB, c *scene) scores {
	t.Helper()
	s, stop := newScheduler(t, c)
	defer stop()
	state, found := framework.NewCycleState(), scores{}
	names := s.filter(state, c.pod)
	if len(names) == 0 {
		return found
	}
	var left []fwk.NodeInfo
	for _, n := range s.nodes {
		if slices.Contains(names, n.Node().Name) {
			left = append(left, n)
		}
	}
	if status := s.RunPreScorePlugins(s.ctx, state, c.pod, left); !status.IsSuccess() {
		t.Fatal(status.AsError())
	}
	all, status := s.RunScorePlugins(s.ctx, state, c.pod, left)
	if !status.IsSuccess() {
		t.Fatal(status.AsError())
	}
	for _, node := range all {
		found[node.Name] = map[string]pluginScore{}
		for i, raw := range node.RawScores {
			found.set(node.Name, raw.Name, pluginScore{raw.Score, node.Scores[i].Score})
		}
	}
	return found
}

func ourScores(t testing.TB, c *scene) scores {
	t.Helper()
	found := scores{}
	r, err := placement.FromPod(c.pod)
	if err != nil {
		return found // kube-scheduler does not schedule such a Pod either
	}
	scheduler, err := schedulerconfig.Read(manifest.NewReader("scheduler.yaml", bytes.NewReader(c.configuration)))
	if err != nil {
		t.Fatalf("%v of\n%s", err, c.configuration)
	}
	for _, candidate := range snapshotOf(c).Preview(r, placement.Options{Scheduler: scheduler}).Candidates {
		found[candidate.Node] = map[string]pluginScore{}
		for _, term := range candidate.Terms {
			found.set(candidate.Node, term.Name, pluginScore{term.Raw, term.Value})
		}
	}
	return found
}

func generateScoredScene(number int64) *scene {
	c := generateScene([]string{mixed, mixed, storage, devices}[uint64(number)%4], number)
	d := &generator{Rand: rand.New(rand.NewPCG(uint64(number), 1)), family: mixed}
	d.score(c)
	// Avoid two cases: kube-scheduler's VolumeBinding.Score panics if a driver reports only a
	// maximum size, and it picks by map order between two capacities for one node.
	told := map[string]*resource.Quantity{}
	for _, object := range c.storage {
		if room, ok := object.(*storagev1.CSIStorageCapacity); ok {
			at := room.StorageClassName + room.NodeTopology.String()
			told[at] = cmp.Or(told[at], room.Capacity, room.MaximumVolumeSize)
			room.Capacity = told[at]
		}
	}
	return c
}

// reportScores minimizes and prints a case whose scores differ.
func reportScores(t *testing.T, number int64, c *scene) {
	t.Helper()
	small := shrink(c, func(c *scene) bool { return theirScores(t, c).String() != ourScores(t, c).String() })
	t.Errorf("kube-scheduler scores\n%splacement\n%srepeat: go test -run Scores -cases 1 -seed %d\n%s\n%s",
		theirScores(t, small), ourScores(t, small), number, small.text(t), small.configuration)
}
