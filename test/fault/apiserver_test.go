package fault_test

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/test/controlplane"
)

// The API server hangs for longer than the lease duration. The leader loses its lease but keeps
// serving reviews.
func TestAPIServer_HangsAndResumes(t *testing.T) {
	s := mainServer()
	s.requireNoRestart(t)
	s.waitForLog(t, 0, `"elected"`)
	space := createGovernedNamespace(t, "api-slow")
	known := createApp(t, space, "known")
	s.waitUntilCached(t, known)
	warm := startLoad(t, reviewSender(installed.URL, known))
	warm.waitUntilHealthy(t)
	unread := known.withNewReplicaSet(t, "unread")
	from := s.logSize(t)

	must(t, func() error { return cp.Pause(controlplane.APIServer) })
	t.Cleanup(func() { _ = cp.Resume(controlplane.APIServer) })
	slow := startLoad(t, reviewSender(installed.URL, known))
	cold := startLoad(t, reviewSender(installed.URL, unread), reviewSender(installed.URL, unread))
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
	must(t, func() error { return cp.Resume(controlplane.APIServer) })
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
	known := createApp(t, createGovernedNamespace(t, "etcd-gone"), "known")
	mainServer().waitUntilCached(t, known)
	made, warm := startLoad(t, createSender(known)), startLoad(t, reviewSender(installed.URL, known))
	made.waitUntilHealthy(t)
	warm.waitUntilHealthy(t)
	unread := known.withNewReplicaSet(t, "unread")

	must(t, func() error { return cp.Kill(controlplane.Etcd) })
	cold := startLoad(t, reviewSender(installed.URL, unread))
	warm.waitForMore(t, 2, good, admitted)
	cold.waitForMore(t, 1, good, denied(http.StatusServiceUnavailable))

	must(t, func() error { return cp.Restart(t.Context(), controlplane.Etcd) })
	for _, l := range []*load{made, warm, cold} {
		l.waitUntilHealthy(t)
		l.stop()
	}
	warm.checkInvariants(t)
	cold.checkInvariants(t, denied(http.StatusServiceUnavailable))
	made.checkInvariants(t, apiServerError, denied(http.StatusServiceUnavailable))
	made.checkStoredPods(t, known)
}

// Without the API server, Pods with cached owners are still admitted, but none is denied on
// cached data. A restarting API server briefly lacks its RBAC rules and CRDs, so its Forbidden
// and NotFound errors must not become verdicts.
func TestAPIServer_Restarts(t *testing.T) {
	mainServer().requireNoRestart(t)
	space := createGovernedNamespace(t, "api-gone")
	known := createApp(t, space, "known")
	mainServer().waitUntilCached(t, known)
	made, warm := startLoad(t, createSender(known)), startLoad(t, reviewSender(installed.URL, known))
	made.waitUntilHealthy(t)
	warm.waitUntilHealthy(t)

	cold := []app{known.withNewReplicaSet(t, "unread"), known.withNewDatabase(t, "unread")}
	must(t, func() error { return cp.Kill(controlplane.APIServer) })
	gone := startLoad(t, reviewSender(installed.URL, known))
	unread := startLoad(t, reviewSender(installed.URL, cold[0]), reviewSender(installed.URL, cold[1]), unknownKindSender(space))
	gone.waitForMore(t, 50, good, admitted)
	gone.waitForMore(t, 50, bad, denied(http.StatusServiceUnavailable))
	unread.waitForMore(t, 20, good, denied(http.StatusServiceUnavailable))
	unread.waitForMore(t, 20, bad, denied(http.StatusServiceUnavailable))
	made.waitForMore(t, 5, good, apiServerError)
	gone.stop()
	gone.checkInvariants(t)
	if n := gone.count(bad, denied(http.StatusForbidden)); n > 0 {
		t.Errorf("%d Pods were denied on cached data alone", n)
	}

	must(t, func() error { return cp.Restart(t.Context(), controlplane.APIServer) })
	back := startLoad(t, reviewSender(installed.URL, cold[0]), reviewSender(installed.URL, cold[1]))
	for _, l := range []*load{made, warm, unread, back} {
		l.waitUntilHealthy(t)
		l.stop()
	}
	warm.checkInvariants(t)
	unread.checkInvariants(t, denied(http.StatusServiceUnavailable))
	back.checkInvariants(t, denied(http.StatusServiceUnavailable))
	made.checkInvariants(t, apiServerError, webhookUnreachable, denied(http.StatusServiceUnavailable))
	made.checkStoredPods(t, known)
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
	known := createApp(t, createGovernedNamespace(t, "turned-away"), "known")
	s.waitUntilCached(t, known)
	unread := known.withNewReplicaSet(t, "unread")
	var turned atomic.Int32
	f.intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodGet || r.URL.Query().Get("watch") == "true" {
			return false
		}
		turned.Add(1)
		writeStatus(w, http.StatusTooManyRequests, metav1.StatusReasonTooManyRequests)
		return true
	})
	warm, cold := startLoad(t, reviewSender(s.URL, known)), startLoad(t, reviewSender(s.URL, unread))
	warm.waitForMore(t, 5, good, admitted)
	warm.waitForMore(t, 2, bad, denied(http.StatusServiceUnavailable))
	cold.waitForMore(t, 2, good, denied(http.StatusServiceUnavailable))
	f.intercept(nil)
	for _, l := range []*load{warm, cold} {
		l.waitUntilHealthy(t)
		l.stop()
		l.checkInvariants(t, denied(http.StatusServiceUnavailable))
	}
	if turned.Load() == 0 {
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
	known := createApp(t, createGovernedNamespace(t, "compacted"), "known")
	s.waitUntilCached(t, known)
	l := startLoad(t, reviewSender(s.URL, known))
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
	l.waitUntilHealthy(t)
	fresh := newClass("dc-compacted")
	mustCreate(t, fresh)
	t.Cleanup(func() { _ = installed.Client.Delete(t.Context(), fresh) })
	a := app{namespace: known.namespace, name: "new", class: fresh.Name}.deploy(t)
	after := startLoad(t, reviewSender(s.URL, a))
	for _, each := range []*load{l, after} {
		each.waitUntilHealthy(t)
		each.stop()
		each.checkInvariants(t, denied(http.StatusServiceUnavailable))
	}
	if refusedWatches.Load() == 0 {
		t.Error("no watch was refused")
	}
	s.waitUntilCached(t, a) // The watches have recovered.
}
