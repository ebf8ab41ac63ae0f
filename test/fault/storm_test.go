package fault_test

import (
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/harness"
	"github.com/cozystack/affinityclass/test/platform"
)

// 200 clients send 10,000 reviews of good and bad Pods with uncached owners, while a ReplicaSet
// creates real Pods. Every review must get its correct verdict or 503.
func TestOverload_TenThousandReviews(t *testing.T) {
	s := startReplica(t, "storm", platform.Options{})
	s.requireNoRestart(t)
	space := createGovernedNamespace(t, "storm")
	apps := make([]app, 10)
	for i := range apps {
		apps[i] = createApp(t, space, fmt.Sprintf("app-%d", i))
	}
	const callers, each, real = 200, 50, 300
	before, held := s.scrape(t), s.residentMiB(t)
	set := apps[0].replicaSet("real")
	set.Spec.Replicas, set.Spec.Template.Spec = new(int32(real)), podSpec("dc1")
	mustCreate(t, set)

	got := newResultCounts()
	start := time.Now()
	var wait sync.WaitGroup
	for i := range callers {
		wait.Go(func() {
			ask := reviewSender(s.URL, apps[i%len(apps)])
			for n := range each {
				q := []podKind{good, bad}[n%2]
				outcome, said := ask(t.Context(), q)
				got.add(result{q, outcome}, said)
			}
		})
	}
	wait.Wait()
	took := time.Since(start)
	t.Logf("%d reviews in %s: %.0f a second", got.total(), took.Round(time.Millisecond), float64(got.total())/took.Seconds())
	t.Logf("resident memory: %.0f MiB before, %.0f MiB after", held, s.residentMiB(t))
	got.checkInvariants(t, denied(http.StatusServiceUnavailable))
	if n := got.total(); n != callers*each {
		t.Errorf("%d answers, want %d", n, callers*each)
	}
	late := got.count(good, denied(503)) + got.count(bad, denied(503))
	if got.count(bad, denied(403))+got.count(good, admitted)+late != callers*each {
		t.Errorf("unexpected outcomes: %s", got)
	}
	got.checkOccurred(t, good, admitted)
	got.checkOccurred(t, bad, denied(403))
	counted := increase(before, s.scrape(t), "affinity_review_total") + increase(before, s.scrape(t), `affinity_review_failed_total{why="overload"}`)
	if counted != callers*each {
		t.Errorf("the metrics counted %v reviews, want %d", counted, callers*each)
	}

	harness.Eventually(t, func() error {
		var pods corev1.PodList
		err := installed.Client.List(t.Context(), &pods, client.InNamespace(space), client.MatchingLabels{"app": "real"})
		if err == nil && len(pods.Items) != real {
			err = fmt.Errorf("%d real Pods, want %d", len(pods.Items), real)
		}
		return err
	})
	after := startLoad(t, reviewSender(s.URL, apps[1]))
	after.waitUntilHealthy(t)
	after.stop()
	after.checkInvariants(t)
	must(t, func() error { return installed.Client.Delete(t.Context(), set, client.PropagationPolicy("Background")) })
}
