package fault_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// Reviews that wait for a slow API server occupy every concurrency slot. The queued reviews get
// 503 at their deadline; overload never admits a violating Pod.
func TestOverload_QueuedReviewsFailAtTheDeadline(t *testing.T) {
	f := newAPIProxy(t)
	s := startReplica(t, "places", f.options(t, "--max-concurrent-reviews=2", "--review-deadline=1s"))
	s.requireNoRestart(t)
	namespace := createTwoClassNamespace(t, "places")
	cached := createApp(t, namespace, "known")
	s.waitUntilCached(t, cached)
	uncached := cached.withNewReplicaSet(t, "unread")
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
	crowd := startLoad(t, reviewSender(s.URL, uncached), reviewSender(s.URL, uncached), reviewSender(s.URL, uncached), reviewSender(s.URL, uncached), reviewSender(s.URL, cached))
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
	loud, quiet := createTwoClassNamespace(t, "shares-loud"), createGovernedNamespace(t, "shares-quiet")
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
	var senders []podSender
	for i := range 20 { // A namespace may have eight reads in flight.
		senders = append(senders, reviewSender(s.URL, noisy.withNewReplicaSet(t, fmt.Sprintf("noisy-%d", i))))
	}
	noise := startLoad(t, senders...)
	noise.waitForMore(t, 20, good, denied(http.StatusServiceUnavailable))
	for i := range 5 {
		fresh := createApp(t, quiet, fmt.Sprintf("fresh-%d", i))
		if err := checkResponse(reviewPod(t, s.URL, fresh.pod(good)), 0, "ContractKept"); err != nil {
			t.Error(err)
		}
		if err := checkResponse(reviewPod(t, s.URL, fresh.pod(bad)), 403, "ContractBroken dc1"); err != nil {
			t.Error(err)
		}
	}
	slow.open()
	noise.waitUntilHealthy(t)
	noise.stop()
	noise.checkInvariants(t, denied(http.StatusServiceUnavailable))
}

// 200 clients send thousands of reviews of good and bad Pods with uncached owners, while a ReplicaSet
// creates real Pods. Every review must get its correct verdict or 503.
func TestOverload_ThousandsOfReviews(t *testing.T) {
	s := startReplica(t, "storm", platform.Options{})
	s.requireNoRestart(t)
	namespace := createGovernedNamespace(t, "storm")
	apps := make([]app, 10)
	for i := range apps {
		apps[i] = createApp(t, namespace, fmt.Sprintf("app-%d", i))
	}
	const callers = 200
	perCaller, real := draws.Size(10, 50), draws.Size(50, 300)
	before, memoryBefore := s.scrape(t), s.residentMiB(t)
	set := apps[0].replicaSet("real")
	set.Spec.Replicas, set.Spec.Template.Spec = new(int32(real)), podSpec("dc1")
	mustCreate(t, set)

	got := newResultCounts()
	start := time.Now()
	var wait sync.WaitGroup
	for i := range callers {
		wait.Go(func() {
			ask := reviewSender(s.URL, apps[i%len(apps)])
			for n := range perCaller {
				q := []podKind{good, bad}[n%2]
				outcome, message := ask(t.Context(), q)
				got.add(result{q, outcome}, message)
			}
		})
	}
	wait.Wait()
	took := time.Since(start)
	t.Logf("%d reviews in %s: %.0f a second", got.total(), took.Round(time.Millisecond), float64(got.total())/took.Seconds())
	t.Logf("resident memory: %.0f MiB before, %.0f MiB after", memoryBefore, s.residentMiB(t))
	got.checkInvariants(t, denied(http.StatusServiceUnavailable))
	if n := got.total(); n != callers*perCaller {
		t.Errorf("%d answers, want %d", n, callers*perCaller)
	}
	late := got.count(good, denied(503)) + got.count(bad, denied(503))
	if got.count(bad, denied(403))+got.count(good, admitted)+late != callers*perCaller {
		t.Errorf("unexpected outcomes: %s", got)
	}
	got.checkOccurred(t, good, admitted)
	got.checkOccurred(t, bad, denied(403))
	counted := increase(before, s.scrape(t), "affinity_review_total") + increase(before, s.scrape(t), `affinity_review_failed_total{why="overload"}`)
	if int(counted) != callers*perCaller {
		t.Errorf("the metrics counted %v reviews, want %d", counted, callers*perCaller)
	}

	harness.Eventually(t, func() error {
		var pods corev1.PodList
		err := installed.Client.List(t.Context(), &pods, client.InNamespace(namespace), client.MatchingLabels{"app": "real"})
		if err == nil && len(pods.Items) != real {
			err = fmt.Errorf("%d real Pods, want %d", len(pods.Items), real)
		}
		return err
	})
	after := startLoad(t, reviewSender(s.URL, apps[1]))
	after.waitUntilHealthy(t)
	after.stop()
	after.checkInvariants(t)
	objects.Must(t, installed.Client.Delete(t.Context(), set, client.PropagationPolicy("Background")))
}
