package fault_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/time/rate"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// load sends good and bad Pods in the background until it is stopped, and counts the results.
type load struct {
	*resultCounts
	cancel  context.CancelFunc
	senders sync.WaitGroup
}

// podSender submits one Pod and returns the outcome and the response text.
type podSender func(ctx context.Context, q podKind) (outcome, string)

// startLoad runs the senders concurrently. Each alternates between good and bad Pods.
func startLoad(t *testing.T, senders ...podSender) *load {
	t.Helper()
	return startLoadWithMix(t, []podKind{good, bad}, senders...)
}

// typicalMix resembles a healthy cluster: one Pod in eleven violates its class.
var typicalMix = append(slices.Repeat([]podKind{good}, 10), bad)

// startLoadWithMix runs the senders concurrently. Each cycles through mix.
func startLoadWithMix(t *testing.T, mix []podKind, senders ...podSender) *load {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	l := &load{resultCounts: newResultCounts(), cancel: cancel}
	for _, sender := range senders {
		l.senders.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				q := mix[n%len(mix)]
				outcome, message := sender(context.WithoutCancel(ctx), q)
				l.add(result{q, outcome}, message)
				time.Sleep(5 * time.Millisecond) // Leave some CPU for the servers.
			}
		})
	}
	t.Cleanup(l.stop)
	return l
}

// stop ends the load and waits for the requests in flight.
func (l *load) stop() {
	l.cancel()
	l.senders.Wait()
}

// waitForMore waits until n more Pods of kind q have had outcome o.
func (l *load) waitForMore(t *testing.T, n int, q podKind, o outcome) {
	t.Helper()
	want := l.count(q, o) + n
	harness.Eventually(t, func() error {
		if got := l.count(q, o); got < want {
			return fmt.Errorf("%d %s Pods %s, waiting for %d; so far %s", got, q, o, want, l)
		}
		return nil
	})
}

// waitUntilHealthy waits until good Pods are admitted and bad Pods are denied with 403.
func (l *load) waitUntilHealthy(t *testing.T) {
	t.Helper()
	l.waitForMore(t, 5, good, admitted)
	l.waitForMore(t, 5, bad, denied(http.StatusForbidden))
}

// rateLimited wraps a sender with a rate limit.
func rateLimited(pace *rate.Limiter, sender podSender) podSender {
	return func(ctx context.Context, q podKind) (outcome, string) {
		time.Sleep(pace.Reserve().Delay())
		return sender(ctx, q)
	}
}

// createSender creates real Pods of an app through the API server.
func createSender(a app) podSender {
	return func(ctx context.Context, q podKind) (outcome, string) { return createPod(ctx, a.pod(q)) }
}

// dryRunSender is like createSender but stores no Pods.
func dryRunSender(a app) podSender {
	return func(ctx context.Context, q podKind) (outcome, string) {
		return createPod(ctx, a.pod(q), client.DryRunAll)
	}
}

// createPod creates a Pod through the API server and classifies the result.
func createPod(ctx context.Context, pod *corev1.Pod, options ...client.CreateOption) (outcome, string) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	err := installed.Client.Create(ctx, pod, options...)
	if err == nil {
		return admitted, ""
	}
	var status apierrors.APIStatus
	switch {
	case !errors.As(err, &status):
		return apiServerError, err.Error()
	case strings.Contains(err.Error(), "failed calling webhook"):
		return webhookUnreachable, err.Error()
	case strings.Contains(err.Error(), "wait-for-server"):
		return waitsForServer, err.Error()
	case strings.Contains(err.Error(), "denied the request"):
		return denied(status.Status().Code), err.Error()
	}
	return apiServerError, err.Error()
}

// checkStoredPods checks that the stored Pods are the ones that were admitted.
func (l *load) checkStoredPods(t *testing.T, a app) {
	t.Helper()
	var pods corev1.PodList
	if err := installed.Client.List(t.Context(), &pods, client.InNamespace(a.namespace)); err != nil {
		t.Fatal(err)
	}
	kept := 0
	for _, pod := range pods.Items {
		if pod.Spec.NodeSelector[zone] != a.class {
			t.Errorf("Pod %s was stored although it violates its class", pod.Name)
			continue
		}
		kept++
	}
	// A request that failed or timed out may still have stored its Pod.
	least, most := l.count(good, admitted), l.count(good, admitted)+l.count(good, apiServerError)
	t.Logf("%d Pods exist, %d were admitted", kept, least)
	if kept < least || kept > most {
		t.Errorf("%d Pods exist, wanted between %d and %d", kept, least, most)
	}
}

// podKind records whether a test Pod satisfies its class (good) or violates it (bad).
type podKind string

const (
	good podKind = "good"
	bad  podKind = "bad"
)

// outcome is the result of submitting a Pod: one of these constants, or denied(code).
type outcome string

const (
	admitted           outcome = "admitted"
	waitsForServer     outcome = "rejected (waitForServer)"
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

func (t *resultCounts) add(a result, message string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.counts[a]++; t.counts[a] == 1 {
		t.first[a] = message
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
