package fault_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
)

// podKind says whether a test Pod satisfies its class (good) or violates it (bad).
type podKind string

const (
	good podKind = "good"
	bad  podKind = "bad"
)

// outcome is the result of submitting a Pod: one of these constants, or denied(code).
type outcome string

const (
	admitted           outcome = "admitted"
	webhookUnreachable outcome = "rejected (webhook unreachable)" // The API server could not call the webhook.
	apiServerError     outcome = "rejected (API server error)"    // The API server failed or did not respond.
	noResponse         outcome = "unanswered"                     // A direct call to a replica got no response.
)

func denied(code int32) outcome { return outcome(fmt.Sprintf("denied %d", code)) }

type result struct {
	podKind
	outcome
}

// resultCounts counts results. It is safe for concurrent use.
type resultCounts struct {
	mu     sync.Mutex
	counts map[result]int
	first  map[result]string // the first response text of each result
}

func newResultCounts() *resultCounts {
	return &resultCounts{counts: map[result]int{}, first: map[result]string{}}
}

func (t *resultCounts) add(a result, said string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.counts[a]++; t.counts[a] == 1 {
		t.first[a] = said
	}
}

func (t *resultCounts) count(q podKind, o outcome) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.counts[result{q, o}]
}

func (t *resultCounts) total() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	sum := 0
	for _, n := range t.counts {
		sum += n
	}
	return sum
}

func (t *resultCounts) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var parts []string
	for _, a := range slices.SortedFunc(maps.Keys(t.counts), compareResults) {
		parts = append(parts, fmt.Sprintf("%s %s %d", a.podKind, a.outcome, t.counts[a]))
	}
	return strings.Join(parts, ", ")
}

func compareResults(a, b result) int {
	return strings.Compare(string(a.podKind+" ")+string(a.outcome), string(b.podKind+" ")+string(b.outcome))
}

// checkInvariants fails if a bad Pod was admitted, or if a good Pod was rejected with an outcome
// that is not excused.
func (t *resultCounts) checkInvariants(tb testing.TB, excused ...outcome) {
	tb.Helper()
	tb.Logf("results: %s", t)
	t.mu.Lock()
	defer t.mu.Unlock()
	for a, n := range t.counts {
		switch {
		case a == result{bad, admitted}:
			tb.Errorf("%d Pods that violate their class were admitted", n)
		case a.podKind == good && a.outcome != admitted && !slices.Contains(excused, a.outcome):
			tb.Errorf("%d Pods that satisfy their class were %s; the first: %s", n, a.outcome, t.first[a])
		}
	}
}

// checkOccurred fails if a result never occurred, which would make the test meaningless.
func (t *resultCounts) checkOccurred(tb testing.TB, q podKind, o outcome) {
	tb.Helper()
	if t.count(q, o) == 0 {
		tb.Errorf("no %s Pod was %s", q, o)
	}
}
