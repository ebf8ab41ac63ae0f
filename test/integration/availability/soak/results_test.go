package soak_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
)

// outcome is the kind of response to a request.
type outcome string

const (
	admitted       outcome = "admitted"
	denied         outcome = "denied"
	waitsForServer outcome = "rejected by the admission policy"
	callFailed     outcome = "rejected after a failed webhook call"
	unavailable    outcome = "rejected by the server with 503"
	failed         outcome = "failed in the API server"
)

func classify(err error) outcome {
	switch {
	case err == nil:
		return admitted
	case strings.Contains(err.Error(), "failed calling webhook"):
		return callFailed
	case strings.Contains(err.Error(), "wait-for-server"):
		return waitsForServer
	case !strings.Contains(err.Error(), "denied the request"):
		return failed
	case apierrors.IsServiceUnavailable(err):
		return unavailable
	}
	return denied
}

// results collects what a run has observed. It is safe for concurrent use.
type results struct {
	mu sync.Mutex
	// phase names the current fault, including the recovery from it.
	phase      string
	responses  map[response]int
	lastErrors map[string]error // by the name of the case
	checked    sets.Set[types.UID]
	recoveries []time.Duration
	problems   map[string]*problem // by a summary
}

// problem is a wrong result, which may have occurred many times.
type problem struct {
	first  error
	phases map[string]int // how often it was found in each
}

type response struct {
	name    string
	isValid bool
	outcome outcome
}

func newResults() *results {
	return &results{
		phase:     "before the first fault",
		responses: map[response]int{}, lastErrors: map[string]error{}, checked: sets.New[types.UID](), problems: map[string]*problem{},
	}
}

func (r *results) beginFault(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.phase = name
}

func (r *results) endFault(recovery time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.recoveries = append(r.recoveries, recovery)
}

// addResponse records and checks the response to a request of the stream.
func (r *results) addResponse(pc podCase, pod *corev1.Pod, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	got := classify(err)
	r.responses[response{pc.name, pc.isValid(), got}]++

	if err == nil {
		r.checkAdmitted(pc, pod)
		return
	}
	r.lastErrors[pc.name] = err
	if got == denied && pc.isValid() {
		r.addProblem(pc, "wrongly denied", err)
	}
}

// checkStored checks a stored Pod, unless that was done before.
func (r *results) checkStored(pc podCase, pod *corev1.Pod) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.checked.Has(pod.UID) {
		r.checkAdmitted(pc, pod)
	}
}

func (r *results) checkAdmitted(pc podCase, pod *corev1.Pod) {
	r.checked.Insert(pod.UID)
	if err := pc.checkAdmitted(pod); err != nil {
		r.addProblem(pc, "wrongly admitted", err)
	}
}

func (r *results) addProblem(pc podCase, what string, err error) {
	summary := pc.name + " was " + what
	if r.problems[summary] == nil {
		r.problems[summary] = &problem{first: fmt.Errorf("%s, %s: %w", time.Now().Format("15:04:05.000"), r.phase, err), phases: map[string]int{}}
	}
	r.problems[summary].phases[r.phase]++
}

func (r *results) count(pc podCase, outcomes ...outcome) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	sum := 0
	for _, o := range outcomes {
		sum += r.responses[response{pc.name, pc.isValid(), o}]
	}
	return sum
}

func (r *results) lastError(name string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.lastErrors[name]
}

// report logs the totals, and fails the test for each problem.
func (r *results) report(t *testing.T) {
	r.mu.Lock()
	defer r.mu.Unlock()

	validTotals, invalidTotals, total := map[outcome]int{}, map[outcome]int{}, 0
	for key, n := range r.responses {
		total += n
		if key.isValid {
			validTotals[key.outcome] += n
		} else {
			invalidTotals[key.outcome] += n
		}
	}
	t.Logf("%d requests in the stream; %d admitted Pods checked, including those of the controllers", total, r.checked.Len())
	for _, o := range []outcome{admitted, denied, waitsForServer, callFailed, unavailable, failed} {
		t.Logf("%s: %d valid, %d invalid", o, validTotals[o], invalidTotals[o])
	}
	if n := len(r.recoveries); n > 0 {
		slices.Sort(r.recoveries)
		t.Logf("%d faults; recovery took %.1fs in the median, and %.1fs at most", n, r.recoveries[n/2].Seconds(), r.recoveries[n-1].Seconds())
	}

	for _, summary := range slices.Sorted(maps.Keys(r.problems)) {
		t.Errorf("%s: %v\nfirst at %v", summary, r.problems[summary].phases, r.problems[summary].first)
	}
}
