package fault_test

import (
	"context"
	"fmt"
	"net/http"
	"testing"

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
