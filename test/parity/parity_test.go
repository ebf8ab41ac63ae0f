// Package parity_test sends one corpus through the server's HTTP handlers and through
// every verb of affinityctl that judges: check, why of files and of what is stored,
// audit, and preview where the case is about neighbours. All claim to take the
// production decision, so there is one answer, or a row in the table of differences.
package parity_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/affinityclass/test/controlplane"
)

var affinityctl string

func TestMain(m *testing.M) { os.Exit(build(m)) }

// build brings the program in bin/ up to date, which takes no time after make programs.
func build(m *testing.M) int {
	root, err := controlplane.Root()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	log.SetLogger(logr.Discard())
	affinityctl = filepath.Join(root, "bin", "affinityctl")
	command := exec.Command("go", "build", "-buildvcs=false", "-o", affinityctl, "github.com/cozystack/affinityclass/cmd/affinityctl")
	if out, err := command.CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "build affinityctl: %v\n%s", err, out)
		return 1
	}
	return m.Run()
}

func TestEveryVerbAnswersAsTheServer(t *testing.T) {
	tally := newTally()
	t.Run("worlds", func(t *testing.T) {
		for _, world := range corpus(t) {
			t.Run(world.name, func(t *testing.T) {
				t.Parallel()
				world.judge(t, tally)
			})
		}
	})
	tally.report(t)
	if t.Logf("%d reviews of Pods answered again from their recordings", replayed.Load()); replayed.Load() < 100 {
		t.Error("these are too few")
	}
}

// tally counts what was judged, and which differences were met.
type tally struct {
	mu       sync.Mutex
	cases    int
	byReason map[string]int
	byRoute  map[string]int
	differs  []*difference
	met      map[meeting]int
	unlisted map[string][]string // what differs and is in no row, by the kind of it
}

// meeting is a difference, and a verb that has it.
type meeting struct {
	*difference
	route string
}

func newTally() *tally {
	return &tally{byReason: map[string]int{}, byRoute: map[string]int{}, differs: differences(), met: map[meeting]int{}, unlisted: map[string][]string{}}
}

// server counts a case and what the server says of it.
func (c *tally) server(says *answer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cases++
	c.byReason[says.short()]++
}

// compare holds a verb's answer to the server's.
func (c *tally) compare(j *judged, route string, verb answer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byRoute[route]++
	diff := cmp.Diff(j.server, verb, cmpopts.EquateEmpty())
	if diff == "" {
		return
	}
	for _, d := range c.differs {
		if d.allows(j, route, &verb) {
			c.met[meeting{d, route}]++
			return
		}
	}
	kind := fmt.Sprintf("about %s the server says %s, and %s %s", j.asked.about, j.server.short(), route, verb.short())
	c.unlisted[kind] = append(c.unlisted[kind], fmt.Sprintf("%s%v, path %q, by %q: server (-) and %s (+) differ:\n%s", j.asked.text(), j.key, j.path, j.asked.creator, route, diff))
}

// report prints the counts, and holds the corpus to every reason that there is and to
// every difference that is claimed.
func (c *tally) report(t *testing.T) {
	t.Logf("%d cases", c.cases)
	for _, counts := range []map[string]int{c.byReason, c.byRoute} {
		for _, name := range slices.Sorted(maps.Keys(counts)) {
			t.Logf("%5d %s", counts[name], name)
		}
	}
	for _, d := range c.differs {
		for _, route := range d.routes {
			count := c.met[meeting{d, route}]
			t.Logf("%5d about %s by %s: %s", count, d.about, route, d.why)
			if count == 0 {
				t.Errorf("no case differs so by %s: %+v", route, *d)
			}
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(c.unlisted)) {
		t.Errorf("%d times %s, such as\n%s", len(c.unlisted[kind]), kind, c.unlisted[kind][0])
	}
	if c.cases < 300 {
		t.Errorf("only %d cases", c.cases)
	}
	c.complete(t)
}

var declared = regexp.MustCompile(`(?m)^\t(\w+) +Reason = "`)

// complete holds the corpus to every reason that there is.
func (c *tally) complete(t *testing.T) {
	text, err := os.ReadFile("../../webhook/review/verdict.go")
	if err != nil {
		t.Fatal(err)
	}
	reasons, left := declared.FindAllStringSubmatch(string(text), -1), notAsked()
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
			t.Errorf("reason %s: met %t, left out %t", reason[1], met[reason[1]], out)
		}
	}
}
