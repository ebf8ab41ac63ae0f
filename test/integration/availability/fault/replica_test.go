package fault_test

import (
	"fmt"
	"slices"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// As with the chart's preStop delay, the endpoint is removed first. The replica then gets SIGTERM
// while it has open connections and reviews in flight. No review may fail.
func TestReplica_GracefulShutdown(t *testing.T) {
	leaving := startReplica(t, "leaving", platform.Options{})
	service.add(leaving.name, leaving.URL)
	t.Cleanup(func() { service.remove(leaving.name) })
	cached := createApp(t, createGovernedNamespace(t, "drain"), "known")
	connectTo(t, leaving, cached)

	creates, direct := startLoad(t, createSender(cached)), startLoad(t, slices.Repeat([]podSender{reviewSender(service.url, cached)}, 24)...)
	creates.waitUntilHealthy(t)
	direct.waitUntilHealthy(t)
	service.remove(leaving.name)
	objects.Must(t, cp.Terminate(leaving.name))
	for _, l := range []*load{creates, direct} {
		l.waitUntilHealthy(t)
		l.stop()
		l.checkInvariants(t)
		if n := l.count(bad, noResponse) + l.count(bad, webhookUnreachable); n > 0 {
			t.Errorf("%d violating Pods got no response", n)
		}
	}
	if n := service.connections()[leaving.name]; n > 0 {
		t.Errorf("%d connections to the stopped replica are still open", n)
	}
	creates.checkStoredPods(t, cached)
}

// The leader is killed without warning, while the Service still sends it connections.
func TestReplica_KilledLeaderIsReplaced(t *testing.T) {
	doomed, survivor := mainServer(), startReplica(t, "survivor", platform.Options{})
	service.add(survivor.name, survivor.URL)
	t.Cleanup(func() { service.remove(survivor.name) })
	cached := createApp(t, createGovernedNamespace(t, "killed"), "known")
	doomed.waitForLog(t, 0, `"elected"`)
	leader, survived := leaseHolder(t), survivor.startTime(t)
	both := startLoad(t, reviewSender(doomed.URL, cached), reviewSender(survivor.URL, cached))
	both.waitUntilHealthy(t)
	both.stop()
	both.checkInvariants(t)
	connectTo(t, doomed, cached)

	creates, direct := startLoad(t, createSender(cached)), startLoad(t, reviewSender(survivor.URL, cached))
	creates.waitUntilHealthy(t)
	objects.Must(t, cp.Kill(doomed.name))
	service.remove(doomed.name)
	creates.waitUntilHealthy(t)
	survivor.waitForLog(t, 0, `"elected"`)
	if now := leaseHolder(t); now == leader || now == "" {
		t.Errorf("the lease is held by %q, want a holder other than %q", now, leader)
	}
	objects.Must(t, cp.Restart(t.Context(), doomed.name))
	service.add(doomed.name, doomed.URL)
	returned := startLoad(t, reviewSender(doomed.URL, cached))
	for _, l := range []*load{creates, direct, returned} {
		l.waitUntilHealthy(t)
		l.stop()
	}
	creates.checkInvariants(t, webhookUnreachable)
	direct.checkInvariants(t)
	returned.checkInvariants(t)
	creates.checkStoredPods(t, cached)
	if survivor.startTime(t) != survived {
		t.Error("the surviving replica restarted")
	}

	// A leader that shuts down releases the lease, and the other replica takes it.
	from := doomed.logSize(t)
	objects.Must(t, cp.Terminate(survivor.name))
	doomed.waitForLog(t, from, `"elected"`)
}

// A replica that hangs keeps its connections open. Each Pod then waits for the webhook timeout
// and is rejected.
func TestReplica_HangsAndResumes(t *testing.T) {
	s := mainServer()
	s.requireNoRestart(t)
	cached := createApp(t, createGovernedNamespace(t, "hangs"), "known")
	creates := startLoad(t, createSender(cached), createSender(cached))
	creates.waitUntilHealthy(t)
	objects.Must(t, cp.Pause(s.name))
	t.Cleanup(func() { _ = cp.Resume(s.name) })
	creates.waitForMore(t, 1, good, webhookUnreachable)
	creates.waitForMore(t, 1, bad, webhookUnreachable)
	objects.Must(t, cp.Resume(s.name))
	creates.waitUntilHealthy(t)
	creates.stop()
	creates.checkInvariants(t, webhookUnreachable)
	creates.checkStoredPods(t, cached)
}

// connectTo makes the clients reconnect until at least one is connected to the replica.
func connectTo(t *testing.T, s server, a app) {
	t.Helper()
	calls := startLoad(t, dryRunSender(a), reviewSender(service.url, a))
	reconnectUntil(t, hasConnectionTo(s.name))
	calls.waitUntilHealthy(t)
	calls.stop()
	calls.checkInvariants(t, webhookUnreachable, noResponse)
}

// hasConnectionTo returns a check that passes when the balancer has a connection to the replica.
func hasConnectionTo(name string) func() error {
	return func() error {
		if service.connections()[name] == 0 {
			return fmt.Errorf("no connection to %s", name)
		}
		return nil
	}
}

// leaseHolder returns the identity that holds the leader election lease.
func leaseHolder(t *testing.T) string {
	t.Helper()
	var lease coordinationv1.Lease
	key := client.ObjectKey{Namespace: platform.Namespace, Name: "affinity-webhook.cozystack.io"}
	if err := installed.Client.Get(t.Context(), key, &lease); err != nil {
		t.Fatal(err)
	}
	return *lease.Spec.HolderIdentity
}
