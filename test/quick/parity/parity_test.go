// Package parity_test checks that affinityctl and the admission server give the same verdicts.
//
// It sends one corpus of objects through the server's HTTP handlers and through every command that
// evaluates objects: check, why (on files and on stored objects), audit, status, and preview for
// binary affinity. The verdicts and the injected fields must be equal, unless differences_test.go
// lists the difference. The cluster is a stand-in API server.
package parity_test

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

var affinityctl string

func TestCommands_MatchTheServer(t *testing.T) {
	log.SetLogger(logr.Discard())
	var err error
	if affinityctl, err = controlplane.Binary("affinityctl"); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KUBECACHEDIR", t.TempDir())
	tally := newTally()
	t.Run("scenarios", func(t *testing.T) {
		for i, scenario := range corpus(t) {
			if i%draws.Sample(5, 1) != 0 {
				continue
			}
			t.Run(scenario.name, func(t *testing.T) {
				t.Parallel()
				scenario.run(t, tally)
			})
		}
	})
	tally.report(t)
	if t.Logf("replayed %d Pod reviews from their recordings", replayed.Load()); replayed.Load() < 100 {
		t.Error("want at least 100 replayed reviews")
	}
}

// tally counts the evaluated cases and the differences that occurred.
type tally struct {
	mu          sync.Mutex
	cases       int
	byReason    map[string]int
	byRoute     map[string]int
	accepted    []*difference
	occurrences map[occurrence]int
	unexpected  map[string][]string // examples of unexpected differences, keyed by a summary
}

// occurrence identifies an accepted difference on one route.
type occurrence struct {
	*difference
	route string
}

func newTally() *tally {
	return &tally{byReason: map[string]int{}, byRoute: map[string]int{}, accepted: differences(), occurrences: map[occurrence]int{}, unexpected: map[string][]string{}}
}

// countCase counts a case and the server's outcome for it.
func (c *tally) countCase(got *outcome) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cases++
	c.byReason[got.short()]++
}

// compare checks a command's outcome against the server's.
func (c *tally) compare(j *evaluation, route string, got outcome) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byRoute[route]++
	diff := cmp.Diff(j.server, got, cmpopts.EquateEmpty())
	if diff == "" {
		return
	}
	for _, d := range c.accepted {
		if d.allows(j, route, &got) {
			c.occurrences[occurrence{d, route}]++
			return
		}
	}
	kind := fmt.Sprintf("%s: the server returns %s, but %s returns %s", j.testCase.about, j.server.short(), route, got.short())
	c.unexpected[kind] = append(c.unexpected[kind], fmt.Sprintf("%s%v, path %q, by %q: server (-) and %s (+) differ:\n%s", j.testCase.text(), j.key, j.path, j.testCase.creator, route, diff))
}

// report logs the counts. It fails if a difference is unexpected, if a listed difference never
// occurred, or if the corpus misses a reason.
func (c *tally) report(t *testing.T) {
	t.Logf("%d cases", c.cases)
	for _, counts := range []map[string]int{c.byReason, c.byRoute} {
		for _, name := range slices.Sorted(maps.Keys(counts)) {
			t.Logf("%5d %s", counts[name], name)
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(c.unexpected)) {
		t.Errorf("%d times %s, such as\n%s", len(c.unexpected[kind]), kind, c.unexpected[kind][0])
	}
	if draws.Sampled() { // the other checks are about the whole corpus
		return
	}

	for _, d := range c.accepted {
		for _, route := range d.routes {
			count := c.occurrences[occurrence{d, route}]
			t.Logf("%5d about %s by %s: %s", count, d.about, route, d.why)
			if count == 0 {
				t.Errorf("listed difference never occurs on route %s: %+v", route, *d)
			}
		}
	}
	if c.cases < 300 {
		t.Errorf("only %d cases", c.cases)
	}
	c.checkReasonCoverage(t)
}

var reasonDeclaration = regexp.MustCompile(`(?m)^\t(\w+) +Reason = "`)

// checkReasonCoverage checks that the corpus produces every declared reason except uncoveredReasons.
func (c *tally) checkReasonCoverage(t *testing.T) {
	text, err := os.ReadFile("../../../webhook/review/verdict/reasons.go")
	if err != nil {
		t.Fatal(err)
	}
	reasons, left := reasonDeclaration.FindAllStringSubmatch(string(text), -1), uncoveredReasons()
	if len(reasons) < 30 {
		t.Fatalf("only %d reasons", len(reasons))
	}
	met := map[string]bool{}
	for short := range c.byReason {
		_, reason, _ := strings.Cut(short, " ")
		met[reason] = true
	}
	for _, reason := range reasons {
		if _, out := left[reason[1]]; out == met[reason[1]] {
			t.Errorf("reason %s: produced by the corpus: %t, listed in uncoveredReasons: %t", reason[1], met[reason[1]], out)
		}
	}
}
