package fault_test

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// The API server hangs for longer than the lease duration. The leader loses its lease but keeps
// serving reviews.
func TestAPIServer_HangsAndResumes(t *testing.T) {
	s := mainServer()
	s.requireNoRestart(t)
	s.waitForLog(t, 0, `"elected"`)
	namespace := createTwoClassNamespace(t, "api-slow")
	cached := createApp(t, namespace, "known")
	s.waitUntilCached(t, cached)
	warm := startLoad(t, reviewSender(installed.URL, cached))
	warm.waitUntilHealthy(t)
	uncached := cached.withNewReplicaSet(t, "unread")
	from := s.logSize(t)

	objects.Must(t, cp.Pause(controlplane.APIServer))
	t.Cleanup(func() { _ = cp.Resume(controlplane.APIServer) })
	slow := startLoad(t, reviewSender(installed.URL, cached))
	cold := startLoad(t, reviewSender(installed.URL, uncached), reviewSender(installed.URL, uncached))
	slow.waitForMore(t, 3, good, admitted)
	slow.waitForMore(t, 3, bad, denied(http.StatusServiceUnavailable))
	cold.waitForMore(t, 2, good, denied(http.StatusServiceUnavailable))
	s.waitForLog(t, from, `"not elected"`)
	slow.stop()
	slow.checkInvariants(t)
	if n := slow.count(bad, denied(http.StatusForbidden)); n > 0 {
		t.Errorf("%d Pods were denied on cached data alone", n)
	}

	from = s.logSize(t)
	objects.Must(t, cp.Resume(controlplane.APIServer))
	warm.waitUntilHealthy(t)
	cold.waitUntilHealthy(t)
	warm.stop()
	cold.stop()
	warm.checkInvariants(t)
	cold.checkInvariants(t, denied(http.StatusServiceUnavailable))
	s.waitForLog(t, from, `"elected"`)
}

func TestEtcd_Restarts(t *testing.T) {
	mainServer().requireNoRestart(t)
	cached := createApp(t, createTwoClassNamespace(t, "etcd-gone"), "known")
	mainServer().waitUntilCached(t, cached)
	creates, warm := startLoad(t, createSender(cached)), startLoad(t, reviewSender(installed.URL, cached))
	creates.waitUntilHealthy(t)
	warm.waitUntilHealthy(t)
	uncached := cached.withNewReplicaSet(t, "unread")

	objects.Must(t, cp.Kill(controlplane.Etcd))
	cold := startLoad(t, reviewSender(installed.URL, uncached))
	warm.waitForMore(t, 2, good, admitted)
	cold.waitForMore(t, 1, good, denied(http.StatusServiceUnavailable))

	objects.Must(t, cp.Restart(t.Context(), controlplane.Etcd))
	for _, l := range []*load{creates, warm, cold} {
		l.waitUntilHealthy(t)
		l.stop()
	}
	warm.checkInvariants(t)
	cold.checkInvariants(t, denied(http.StatusServiceUnavailable))
	creates.checkInvariants(t, apiServerError, denied(http.StatusServiceUnavailable))
	creates.checkStoredPods(t, cached)
}

// Without the API server, Pods with cached owners are still admitted at first, but none is denied on
// cached data. After 15 seconds, the replica gives no verdict. A restarting API server briefly lacks its
// RBAC rules and CRDs, so its Forbidden and NotFound errors must not become verdicts.
func TestAPIServer_Restarts(t *testing.T) {
	mainServer().requireNoRestart(t)
	namespace := createTwoClassNamespace(t, "api-gone")
	cached := createApp(t, namespace, "known")
	mainServer().waitUntilCached(t, cached)
	creates, warm := startLoad(t, createSender(cached)), startLoad(t, reviewSender(installed.URL, cached))
	creates.waitUntilHealthy(t)
	warm.waitUntilHealthy(t)

	cold := []app{cached.withNewReplicaSet(t, "unread"), cached.withNewDatabase(t, "unread")}
	objects.Must(t, cp.Kill(controlplane.APIServer))
	gone := startLoad(t, reviewSender(installed.URL, cached))
	uncached := startLoad(t, reviewSender(installed.URL, cold[0]), reviewSender(installed.URL, cold[1]), unknownKindSender(namespace))
	gone.waitForMore(t, 50, good, admitted)
	gone.waitForMore(t, 50, bad, denied(http.StatusServiceUnavailable))
	uncached.waitForMore(t, 20, good, denied(http.StatusServiceUnavailable))
	uncached.waitForMore(t, 20, bad, denied(http.StatusServiceUnavailable))
	creates.waitForMore(t, 5, good, apiServerError)
	gone.stop()
	gone.checkInvariants(t)
	if n := gone.count(bad, denied(http.StatusForbidden)); n > 0 {
		t.Errorf("%d Pods were denied on cached data alone", n)
	}

	objects.Must(t, cp.Restart(t.Context(), controlplane.APIServer))
	back := startLoad(t, reviewSender(installed.URL, cold[0]), reviewSender(installed.URL, cold[1]))
	for _, l := range []*load{creates, warm, uncached, back} {
		l.waitUntilHealthy(t)
		l.stop()
	}
	warm.checkInvariants(t, noResponse)
	uncached.checkInvariants(t, noResponse, denied(http.StatusServiceUnavailable))
	back.checkInvariants(t, noResponse, denied(http.StatusServiceUnavailable))
	creates.checkInvariants(t, apiServerError, webhookUnreachable, denied(http.StatusServiceUnavailable))
	creates.checkStoredPods(t, cached)
}

// withNewDatabase creates a custom resource and returns a copy of the app whose Pods it owns.
func (a app) withNewDatabase(t *testing.T, name string) app {
	t.Helper()
	database := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster",
		"metadata": map[string]any{"namespace": a.namespace, "name": name}, "spec": map[string]any{"instances": int64(1)},
	}}
	database.SetLabels(a.fluxLabels())
	mustCreate(t, database)
	a.owner = ownerRef("postgresql.cnpg.io/v1", "Cluster", name, database.GetUID())
	return a
}

// unknownKindSender sends reviews of Pods that each have an owner of a different unknown kind.
// Each makes the server repeat API discovery.
func unknownKindSender(in string) podSender {
	n := 0
	return func(ctx context.Context, _ podKind) (outcome, string) {
		n++
		pod := newPod(in, "lost-", ownerRef(fmt.Sprintf("g%d.example.org/v1", n), "Ghost", "ghost", "ghost"))
		got, err := post(ctx, installed.URL+validatePath, "application/json", encodeReview(pod))
		if err != nil || got.outcome() == admitted {
			return noResponse, fmt.Sprint(err, got.body)
		}
		return denied(http.StatusServiceUnavailable), got.body // Any denial will do.
	}
}

// writeStatus writes an error response in the API server's format.
func writeStatus(w http.ResponseWriter, code int, reason metav1.StatusReason) {
	w.Header().Set("Content-Type", "application/json")
	if code == http.StatusTooManyRequests {
		w.Header().Set("Retry-After", "1")
	}
	w.WriteHeader(code)
	fmt.Fprintf(w, `{"apiVersion":"v1","kind":"Status","status":"Failure","code":%d,"reason":%q,"message":"injected fault"}`, code, reason)
}

// An overloaded API server rejects reads with 429. That must not become a verdict on a Pod.
func TestAPIServer_ThrottlesReads(t *testing.T) {
	t.Parallel()
	f := newAPIProxy(t)
	s := startReplica(t, "turned-away", f.options(t))
	s.requireNoRestart(t)
	cached := createApp(t, createTwoClassNamespace(t, "turned-away"), "known")
	s.waitUntilCached(t, cached)
	uncached := cached.withNewReplicaSet(t, "unread")
	// In this namespace, the owner cannot change the verdict on a good Pod.
	oneClass := createApp(t, createGovernedNamespace(t, "throttled-one-class"), "app")
	s.waitUntilCached(t, oneClass)
	oneClass = oneClass.withNewReplicaSet(t, "unread")
	var throttled atomic.Int32
	f.intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodGet || r.URL.Query().Get("watch") == "true" {
			return false
		}
		throttled.Add(1)
		writeStatus(w, http.StatusTooManyRequests, metav1.StatusReasonTooManyRequests)
		return true
	})
	warm, cold := startLoad(t, reviewSender(s.URL, cached)), startLoad(t, reviewSender(s.URL, uncached))
	warm.waitForMore(t, 5, good, admitted)
	warm.waitForMore(t, 2, bad, denied(http.StatusServiceUnavailable))
	cold.waitForMore(t, 2, good, denied(http.StatusServiceUnavailable))
	if got := reviewPod(t, s.URL, oneClass.pod(good)); got.outcome() != admitted || len(got.Warnings) == 0 {
		t.Errorf("a Pod that satisfies the only class in use got %s, want it admitted with a warning", got.body)
	}
	if got := reviewPod(t, s.URL, oneClass.pod(bad)); got.outcome() != denied(http.StatusServiceUnavailable) {
		t.Errorf("a Pod that might violate the only class in use got %s, want 503", got.body)
	}
	f.intercept(nil)
	for _, l := range []*load{warm, cold} {
		l.waitUntilHealthy(t)
		l.stop()
		l.checkInvariants(t, denied(http.StatusServiceUnavailable))
	}
	if throttled.Load() == 0 {
		t.Error("no read was throttled")
	}
}

// After an etcd compaction, watches fail with 410 and the server must list again. Until then it
// admits from its cache but denies only on live reads.
func TestWatch_ResourceVersionExpired(t *testing.T) {
	t.Parallel()
	f := newAPIProxy(t)
	s := startReplica(t, "compacted", f.options(t))
	s.requireNoRestart(t)
	cached := createApp(t, createGovernedNamespace(t, "compacted"), "known")
	s.waitUntilCached(t, cached)
	l := startLoad(t, reviewSender(s.URL, cached))
	l.waitUntilHealthy(t)
	var refusedWatches atomic.Int32
	f.intercept(func(w http.ResponseWriter, r *http.Request) bool {
		asked := r.URL.Query()
		if asked.Get("watch") != "true" || asked.Get("sendInitialEvents") == "true" || refusedWatches.Load() >= 40 {
			return false
		}
		refusedWatches.Add(1)
		writeStatus(w, http.StatusGone, metav1.StatusReasonExpired)
		return true
	})
	f.CloseClientConnections()
	harness.Holds(t, "a watch is refused", func() bool { return refusedWatches.Load() > 0 })
	l.waitUntilHealthy(t)
	fresh := newClass("dc-compacted")
	mustCreate(t, fresh)
	t.Cleanup(func() { _ = installed.Client.Delete(t.Context(), fresh) })
	a := app{namespace: cached.namespace, name: "new", class: fresh.Name}.deploy(t)
	after := startLoad(t, reviewSender(s.URL, a))
	for _, l := range []*load{l, after} {
		l.waitUntilHealthy(t)
		l.stop()
		l.checkInvariants(t, denied(http.StatusServiceUnavailable))
	}
	s.waitUntilCached(t, a) // The watches have recovered.
}
