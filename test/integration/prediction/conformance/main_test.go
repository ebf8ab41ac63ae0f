// Package conformance_test compares package placement with the real kube-scheduler plugins. Both
// must find the same feasible nodes and scores for random Pods on small, random, in-memory clusters.
// It is a separate Go module because it imports Kubernetes itself.
//
// Every case has a number. A failing case is minimized and printed as YAML, with the flags that
// reproduce it.
package conformance_test

import (
	"flag"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/go-logr/logr"
	"k8s.io/klog/v2"
	"k8s.io/kubernetes/pkg/scheduler/metrics"

	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

var (
	cases = flag.Int("cases", 0, "number of cases per family; 0 uses the default, which is larger with AFFINITYCLASS_TEST_SIZE=long")
	seed  = flag.Int64("seed", 0, "number of the first case; 0 uses the seed shared by all random tests")
)

func TestMain(m *testing.M) {
	flag.Parse()
	metrics.Register() // the plugins record these metrics
	klog.SetLogger(logr.Discard())
	os.Exit(m.Run())
}

// size returns the number of cases in a family.
func size(family string) int {
	switch {
	case *cases > 0:
		return *cases
	case !draws.Long():
		return 2_000
	case family == mixed:
		return 100_000
	case family == storage || family == devices:
		return 40_000
	default:
		return 10_000
	}
}

func first(t *testing.T) int64 {
	t.Helper()
	if *seed != 0 {
		return *seed
	}
	return int64(draws.Seed(t))
}

// maxFailures is the number of failures to print before abandoning a family.
const maxFailures = 3

func TestFeasibleNodes_MatchKubeScheduler(t *testing.T) {
	start := first(t)
	for _, family := range families() {
		t.Run(family, func(t *testing.T) {
			feasible, bad, n := 0, 0, size(family)
			for i := range n {
				number := start + int64(i)
				c := generateScene(family, number)
				want, got := schedulerFeasibleNodes(t, c), placementFeasibleNodes(c)
				feasible += len(want)
				if slices.Equal(want, got) {
					continue
				}
				report(t, family, number, c)
				if bad++; bad == maxFailures {
					t.Fatal("given up")
				}
			}
			t.Logf("%d cases from -seed %d: %d disagreements, %d feasible nodes", n, start, bad, feasible)
			if feasible == 0 {
				t.Error("no node was feasible in any case: nothing was compared")
			}
		})
	}
}

func generateScene(family string, number int64) *scene {
	d := &generator{Rand: rand.New(rand.NewPCG(uint64(number), 0)), family: family}
	return d.scene()
}
