package fault_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// Reviews that wait for a slow API server occupy every concurrency slot. The queued reviews get
// 503 at their deadline; overload never admits a violating Pod.
func TestOverload_QueuedReviewsFailAtTheDeadline(t *testing.T) {
	f := newAPIProxy(t)
	s := startReplica(t, "places", f.options(t, "--max-concurrent-reviews=2", "--review-deadline=1s"))
	s.requireNoRestart(t)
	space := createGovernedNamespace(t, "places")
	known := createApp(t, space, "known")
	s.waitUntilCached(t, known)
	unread := known.withNewReplicaSet(t, "unread")
	before := s.scrape(t)

	var slow gate
	slow.shut()
	defer slow.open()
	f.intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, "/unread") {
			slow.wait()
		}
		return false
	})
	crowd := startLoad(t, reviewSender(s.URL, unread), reviewSender(s.URL, unread), reviewSender(s.URL, unread), reviewSender(s.URL, unread), reviewSender(s.URL, known))
	crowd.waitForMore(t, 5, good, denied(http.StatusServiceUnavailable))
	crowd.waitForMore(t, 5, bad, denied(http.StatusServiceUnavailable))
	if n := increase(before, s.scrape(t), `affinity_review_failed_total{why="overload"}`); n == 0 {
		t.Error("the overload metric did not increase")
	}
	slow.open()
	crowd.waitUntilHealthy(t)
	crowd.stop()
	crowd.checkInvariants(t, denied(http.StatusServiceUnavailable))
}

// Owner reads hang in one namespace. Reviews in another namespace must not queue behind them.
func TestOverload_HangingReadsDoNotBlockOtherNamespaces(t *testing.T) {
	f := newAPIProxy(t)
	s := startReplica(t, "shares", f.options(t))
	s.requireNoRestart(t)
	loud, quiet := createGovernedNamespace(t, "shares-loud"), createGovernedNamespace(t, "shares-quiet")
	var slow gate
	slow.shut()
	defer slow.open()
	f.intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.Contains(r.URL.Path, "/"+loud+"/replicasets/") {
			slow.wait()
		}
		return false
	})
	noisy := createApp(t, loud, "noisy")
	var makers []podSender
	for i := range 20 { // A namespace may have eight reads in flight.
		makers = append(makers, reviewSender(s.URL, noisy.withNewReplicaSet(t, fmt.Sprintf("noisy-%d", i))))
	}
	noise := startLoad(t, makers...)
	noise.waitForMore(t, 20, good, denied(http.StatusServiceUnavailable))
	for i := range 5 {
		fresh := createApp(t, quiet, fmt.Sprintf("fresh-%d", i))
		if err := checkResponse(reviewPod(t, s.URL, fresh.pod(good)), 0, "ContractKept"); err != nil {
			t.Error(err)
		}
		if err := checkResponse(reviewPod(t, s.URL, fresh.pod(bad)), 403, "requires"); err != nil {
			t.Error(err)
		}
	}
	slow.open()
	noise.waitUntilHealthy(t)
	noise.stop()
	noise.checkInvariants(t, denied(http.StatusServiceUnavailable))
}
