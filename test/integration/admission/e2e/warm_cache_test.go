package e2e_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	admissionv1 "k8s.io/api/admission/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// callCounter counts API requests by path, except for watches.
type callCounter struct {
	mu   sync.Mutex
	made map[string]int
}

// countingTransport records its requests in a callCounter.
type countingTransport struct {
	*callCounter
	next http.RoundTripper
}

func (c countingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Query().Get("watch") != "true" {
		c.mu.Lock()
		c.made[r.URL.Path]++
		c.mu.Unlock()
	}
	return c.next.RoundTrip(r)
}

// take returns the counts and resets them.
func (c *callCounter) take() map[string]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	taken := c.made
	c.made = map[string]int{}
	return taken
}

func TestReview_WarmCacheMakesNoAPICall(t *testing.T) {
	ns := governed(t, "warm")
	w := deploy(t, release{ns, "web", "dc1"}).inZone("dc1")
	create(t, w.deployment(0))
	pod := podOf(ns, "web", replicaSetOwner(replicaSetOf(t, w)))
	pod.Spec.NodeSelector = map[string]string{zone: "dc1"}
	body := reviewOf(t, pod)
	calls := &callCounter{made: map[string]int{}}
	handler := newCountedHandler(t, calls)
	calls.take()

	start := time.Now()
	expectAllowed(t, handler, body)
	cold := calls.take()
	t.Logf("cold: %v", cold)
	owners := readsInNamespace(cold, ns)
	if len(owners) != 2 || total(owners) != 2 || cold["/apis"] != 1 || total(cold) != 4 {
		t.Errorf("cold: %v, want one read of each of two owners, and one discovery of two calls", cold)
	}
	const reviews = 1000
	for range reviews {
		expectAllowed(t, handler, body)
	}
	warm := calls.take()
	t.Logf("warm: %d reviews made %d calls", reviews, total(warm))
	if total(warm) != readsOf(warm, "deployments") || total(warm) > refreshesSince(start) {
		t.Errorf("warm: %v, want no call except to refresh the Deployment", warm)
	}
}

// newCountedHandler builds the /validate-pod handler as the server does, with all API requests
// counted.
func newCountedHandler(t *testing.T, calls *callCounter) http.Handler {
	t.Helper()
	config, err := cp.ConfigFor(platform.Account, "system:serviceaccounts", "system:authenticated")
	if err != nil {
		t.Fatal(err)
	}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return countingTransport{calls, next} })
	known := startWatches(t, config)
	reader, err := cluster.New(cluster.Options{Config: config, Releases: known.releases})
	if err != nil {
		t.Fatal(err)
	}
	begin := func(namespace string) review.Reads { return reader.Begin(namespace) }
	return webhook.ValidatePod(webhook.Config{
		Reviewer: review.New(begin, known.policies, review.Options{State: review.NotAsked{}}), Labels: decoded.ApplicationLabels(),
		Recorder: noopRecorder{}, Metrics: webhook.NewMetrics(prometheus.NewRegistry()), Limits: webhook.DefaultLimits(), Log: logr.Discard(),
	}, policy.Deny)
}

// watchCaches are the caches that the server fills from watches.
type watchCaches struct {
	policies *feed.Policies
	releases *state.Releases
}

// startWatches starts the watches and waits until they have synced.
func startWatches(t *testing.T, config *rest.Config) watchCaches {
	t.Helper()
	reader, err := client.NewWithWatch(config, client.Options{Scheme: state.Scheme()})
	if err != nil {
		t.Fatal(err)
	}
	s := state.New(state.Options{Extent: state.PoliciesOnly})
	watch := feed.NewWatch(reader, s, logr.Discard())
	go func() { _ = watch.Start(t.Context()) }()
	harness.Eventually(t, func() error {
		for _, kind := range state.Kinds(s.Options()) {
			if !watch.HasSynced(kind.GroupKind()) {
				return fmt.Errorf("%s are not read yet", kind.Resource)
			}
		}
		return nil
	})
	return watchCaches{feed.NewPolicies(s, reader), s.Releases()}
}

// noopRecorder records no Events.
type noopRecorder struct{}

func (noopRecorder) Record(*review.Verdict)        {}
func (noopRecorder) RecordWeights(*review.Verdict) {}

func expectAllowed(t *testing.T, handler http.Handler, body []byte) {
	t.Helper()
	request := httptest.NewRequest(http.MethodPost, "/validate-pod", bytes.NewReader(body))
	request.Header.Set("Content-Type", "application/json")
	recorder := httptest.NewRecorder()
	handler.ServeHTTP(recorder, request)
	var answer admissionv1.AdmissionReview
	if err := json.Unmarshal(recorder.Body.Bytes(), &answer); err != nil {
		t.Fatalf("read the answer %s: %v", recorder.Body, err)
	}
	if r := answer.Response; r == nil || !r.Allowed || r.AuditAnnotations["reason"] != "ContractKept" {
		t.Fatalf("answered %s, want reason ContractKept", recorder.Body)
	}
}
