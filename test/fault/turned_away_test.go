package fault_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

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
