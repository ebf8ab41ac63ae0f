package app

import (
	"context"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/pflag"
	"go.uber.org/goleak"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/cozystack/affinityclass/affinityclass/reconcile"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// A replica that loses the lease keeps running, so it would keep the goroutines that each term leaks.
func TestLeaderTasks_EndWithTheTerm(t *testing.T) {
	cluster := apiserver.New(t, "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}")
	cluster.Serve(chains.Kind{
		GroupVersionKind: admissionv1.SchemeGroupVersion.WithKind("MutatingWebhookConfiguration"), Resource: "mutatingwebhookconfigurations", ClusterScoped: true,
	})
	s := newSyncedServer(t, cluster)
	beforeTerm := goleak.IgnoreCurrent()

	placements := &reconcile.Placements{State: s.state, Reader: s.live, Namespace: "records", Keep: time.Hour, Every: recordsInterval}
	reports := &reconcile.Reports{Audit: s.scanner.PolicyReports, Reader: s.live, Every: time.Hour}
	term, endTerm := context.WithCancel(t.Context())
	var tasks sync.WaitGroup
	tasks.Go(func() { s.runLeaderTasks(term, placements, reports) })

	// Each of these requests shows that a task has started.
	for _, path := range []string{
		"/api/v1/events", "/apis/apps/v1/daemonsets", "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations",
		"/apis/cozystack.io/v1alpha1/namespaceaffinities", "/api/v1/namespaces/kube-public/configmaps/affinity-webhook-settings",
	} {
		if !eventually(t, func() bool { return cluster.RequestCount(path) > 0 }) {
			t.Errorf("the leader has not requested %s", path)
		}
	}

	endTerm()
	tasks.Wait()
	if !eventually(t, func() bool { return goleak.Find(beforeTerm) == nil }) {
		goleak.VerifyNone(t, beforeTerm)
	}
}

// newSyncedServer returns a server with a full cache. It listens on no port, and takes no part in an election. Its watch
// has stopped, because that opens connections at any time, which would look like leaks.
func newSyncedServer(t *testing.T, cluster *apiserver.Server) *server {
	t.Helper()
	o, flags := &options{}, pflag.NewFlagSet("server", pflag.ContinueOnError)
	o.addFlags(flags)
	if err := flags.Parse([]string{"--wait-for-server", "--platform-all=standard", "--metrics-bind-address=0", "--health-probe-bind-address=0"}); err != nil {
		t.Fatal(err)
	}

	registry := metrics.Registry
	metrics.Registry = prometheus.NewRegistry()
	t.Cleanup(func() { metrics.Registry = registry })

	// An idle connection has goroutines too, so close each one after its request.
	config := cluster.Config()
	config.Transport = &http.Transport{DisableKeepAlives: true}
	s, err := newServer(o, config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.stopEvents)

	ctx, stopWatch := context.WithCancel(t.Context())
	var watch sync.WaitGroup
	defer watch.Wait()
	defer stopWatch()
	watch.Go(func() {
		if err := s.watch.Start(ctx); err != nil {
			t.Error(err)
		}
	})
	if !eventually(t, func() bool { return s.scanner.Synced() && s.watch.HasSynced(feed.Placed()...) }) {
		t.Fatal("the watch has not synced")
	}
	return s
}

func eventually(t *testing.T, condition func() bool) bool {
	return wait.PollUntilContextTimeout(t.Context(), 10*time.Millisecond, 10*time.Second, true, func(context.Context) (bool, error) {
		return condition(), nil
	}) == nil
}
