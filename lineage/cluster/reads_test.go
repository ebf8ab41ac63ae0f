package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// serve starts a fake API server that holds the objects of the worlds.
func serve(t testing.TB, worlds ...*chains.World) *apiserver.Server {
	t.Helper()
	server := apiserver.New(t, "")
	for _, world := range worlds {
		for _, object := range world.Objects {
			server.Add(t, chains.JSON(object))
		}
	}
	return server
}

func newReader(t testing.TB, s *apiserver.Server, options cluster.Options) *cluster.Reader {
	t.Helper()
	options.Config = s.Config()
	reader, err := cluster.New(options)
	if err != nil {
		t.Fatal(err)
	}
	return reader
}

// staticReleases is a release cache that already holds the releases of a world.
type staticReleases struct{ *chains.World }

func (w staticReleases) Release(namespace, name string) (*lineage.Object, bool) {
	for _, object := range w.Objects {
		if object.Release != nil && object.Namespace == namespace && object.Name == name {
			return object, true
		}
	}
	return nil, false
}

func refOf(object *lineage.Object) lineage.Ref {
	return lineage.Ref{GroupKind: object.GroupKind, Namespace: object.Namespace, Name: object.Name, UID: object.UID}
}

func assertResolves(t *testing.T, world *chains.World, get lineage.Getter) {
	t.Helper()
	if outcome := lineage.Trace(context.Background(), world.Start, get); !isResolved(outcome) {
		t.Errorf("%T %+v, wanted a release", outcome, outcome)
	}
}

func isResolved(outcome lineage.Outcome) bool {
	_, ok := outcome.(lineage.Resolved)
	return ok
}

func TestReads_OneRequestPerHopThenCached(t *testing.T) {
	for _, named := range chains.Known() {
		t.Run(named.Name, func(t *testing.T) {
			world := named.World()
			server := serve(t, world)
			reader := newReader(t, server, cluster.Options{Releases: staticReleases{world}})
			cold := reader.Begin("shop")
			outcome := lineage.Trace(t.Context(), world.Start, cold)
			resolved, ok := outcome.(lineage.Resolved)
			if !ok {
				t.Fatalf("%T %+v", outcome, outcome)
			}
			if got := lineage.ChainString(resolved.Chain); got != named.Path {
				t.Errorf("got %q, wanted %q", got, named.Path)
			}
			owners := len(resolved.Chain) - 1 - len(resolved.Releases())
			if server.Reads() != owners {
				t.Errorf("cold: %d requests, wanted %d", server.Reads(), owners)
			}
			discovered := server.RequestCount("/apis")
			assertResolves(t, world, reader.Begin("shop"))
			if server.Reads() != owners || server.RequestCount("/apis") != discovered {
				t.Errorf("warm: %d requests, wanted none", server.Reads()-owners)
			}
		})
	}
}

func TestReads_ConcurrentPodsShareRequests(t *testing.T) {
	world := chains.Draw("Pod shop/web-x < ReplicaSet web-7c < Deployment web @ shop/web")
	server := serve(t, world)
	server.Before(func(*http.Request) { time.Sleep(2 * time.Millisecond) })
	reader := newReader(t, server, cluster.Options{Releases: staticReleases{world}})
	runConcurrently(500, func() { assertResolves(t, world, reader.Begin("shop")) })
	if server.Reads() != 2 || server.RequestCount("/apis") != 1 {
		t.Errorf("%d reads, %d discoveries, wanted 2 and 1", server.Reads(), server.RequestCount("/apis"))
	}
}

func runConcurrently(size int, each func()) {
	var all sync.WaitGroup
	for range size {
		all.Go(each)
	}
	all.Wait()
}

func TestLive_ConcurrentReviewsShareRequests(t *testing.T) {
	world := chains.Draw("Pod shop/web-x < ReplicaSet web-7c < Deployment web @ shop/web")
	server := serve(t, world)
	reader := newReader(t, server, cluster.Options{Releases: staticReleases{world}})
	assertResolves(t, world, reader.Begin("shop"))
	before := server.Reads()
	began := time.Now()
	runConcurrently(500, func() {
		reads := reader.Begin("shop")
		assertResolves(t, world, reads)
		assertResolves(t, world, reads.Live())
		assertResolves(t, world, reads.Live())
	})
	t.Logf("%d reads in %s", server.Reads()-before, time.Since(began))
	// Each hop is read at most once per 50 ms, plus once at each end of the period.
	bound := 3 * (int(time.Since(began)/(50*time.Millisecond)) + 2)
	if got := server.Reads() - before; got > bound {
		t.Errorf("%d reads in %s, wanted at most %d", got, time.Since(began), bound)
	}
}

func TestLive_BypassesCache(t *testing.T) {
	world := chains.Draw("Pod shop/web-x < ReplicaSet web-7c @ shop/web")
	server := serve(t, world)
	reader := newReader(t, server, cluster.Options{Releases: staticReleases{world}})
	assertResolves(t, world, reader.Begin("shop"))

	owner := world.Find("ReplicaSet", "web-7c")
	server.Remove(apiserver.Path(owner))
	reads := reader.Begin("shop")
	assertResolves(t, world, reads) // still cached
	if _, err := reads.Live().Get(t.Context(), refOf(owner)); !errors.Is(err, lineage.ErrNotFound) {
		t.Errorf("live: %v, wanted %v", err, lineage.ErrNotFound)
	}
	if _, err := reader.Begin("shop").Get(t.Context(), refOf(owner)); !errors.Is(err, lineage.ErrNotFound) {
		t.Errorf("after a live read that found nothing, memory gives: %v", err)
	}
}

func TestLive_DoesNotJoinEarlierRead(t *testing.T) {
	world := chains.Draw("Pod shop/web-x < ReplicaSet web-7c @ shop/web")
	owner := world.Find("ReplicaSet", "web-7c")
	server := serve(t, world)
	reader := newReader(t, server, cluster.Options{})
	assertResolves(t, world, reader.Begin("shop"))

	arrived, held := make(chan struct{}), make(chan struct{})
	var once sync.Once
	server.Before(func(*http.Request) {
		once.Do(func() { close(arrived); <-held })
	})
	var all sync.WaitGroup
	all.Go(func() { _, _ = reader.Begin("shop").Live().Get(t.Context(), refOf(owner)) })
	<-arrived
	late := reader.Begin("shop")
	before := server.RequestCount(apiserver.Path(owner))
	all.Go(func() {
		if _, err := late.Live().Get(t.Context(), refOf(owner)); err != nil {
			t.Error(err)
		}
	})
	close(held)
	all.Wait()
	if got := server.RequestCount(apiserver.Path(owner)) - before; got != 1 {
		t.Errorf("%d reads after the review began, wanted 1", got)
	}
}

func TestReads_CacheKeyIncludesNamespaceAndUID(t *testing.T) {
	world := chains.Draw("Pod shop/p < ConfigMap c")
	owner := world.Find("ConfigMap", "c")
	server := serve(t, world)
	reader := newReader(t, server, cluster.Options{})
	if _, err := reader.Begin("shop").Get(t.Context(), refOf(owner)); err != nil {
		t.Fatal(err)
	}

	borrowed := refOf(owner)
	borrowed.Namespace = "bank"
	if object, err := reader.Begin("bank").Get(t.Context(), borrowed); !errors.Is(err, lineage.ErrNotFound) {
		t.Errorf("another namespace that names the uid got %v, %v", object, err)
	}
	for range 2 {
		forged := refOf(owner)
		forged.UID = "forged"
		before := server.Reads()
		object, err := reader.Begin("shop").Get(t.Context(), forged)
		if err != nil || object.UID != owner.UID {
			t.Errorf("another uid got %v, %v", object, err)
		}
		if server.Reads() != before+1 {
			t.Errorf("a read with another uid was cached under the uid asked for")
		}
	}
}

func TestReads_UncachedReleaseIsReadInFull(t *testing.T) {
	world := chains.Draw("Pod shop/p @ flux/web ->shop", "Pod shop/q @ shop/guest !remote")
	server := serve(t, world)
	reader := newReader(t, server, cluster.Options{})
	for _, name := range []string{"web", "guest"} {
		want := world.Find("HelmRelease", name)
		got, err := reader.Begin("shop").Get(t.Context(), refOf(want))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("wanted (-), got (+):\n%s", diff)
		}
	}
	assertResolves(t, world, reader.Begin("shop"))
}

func TestReads_ReleaseWithOtherUIDIsReadLive(t *testing.T) {
	world := chains.Draw("Pod shop/p < HelmRelease web")
	server := serve(t, world)
	old := chains.Draw("Pod shop/p < HelmRelease web !uid")
	reader := newReader(t, server, cluster.Options{Releases: staticReleases{old}})
	assertResolves(t, world, reader.Begin("shop"))
}

func TestReads_ErrorClassification(t *testing.T) {
	resource := schema.GroupResource{Resource: "configmaps"}
	for _, test := range []struct {
		name   string
		answer *apierrors.StatusError
		is     error // nil for a temporary failure
	}{
		{name: "not found", answer: apierrors.NewNotFound(resource, "c"), is: lineage.ErrNotFound},
		{name: "forbidden", answer: apierrors.NewForbidden(resource, "c", errors.New("no role")), is: lineage.ErrForbidden},
		{name: "unauthorized", answer: apierrors.NewUnauthorized("expired")},
		{name: "throttled", answer: apierrors.NewTooManyRequests("slow down", 0)},
		{name: "a server that timed out", answer: apierrors.NewTimeoutError("etcd", 0)},
		{name: "a broken server", answer: apierrors.NewInternalError(errors.New("oh"))},
		{name: "an unavailable server", answer: apierrors.NewServiceUnavailable("starting")},
		{name: "an aggregated API that is gone", answer: apierrors.NewGenericServerResponse(http.StatusBadGateway, "get", resource, "c", "bad gateway", 0, true)},
	} {
		t.Run(test.name, func(t *testing.T) {
			world := chains.Draw("Pod shop/p < ConfigMap c")
			owner := world.Find("ConfigMap", "c")
			server := serve(t, world)
			server.Refuse(func(path string) *apierrors.StatusError {
				if path == apiserver.Path(owner) {
					return test.answer
				}
				return nil
			})
			reader := newReader(t, server, cluster.Options{})
			_, err := reader.Begin("shop").Get(t.Context(), refOf(owner))
			if err == nil || !strings.HasPrefix(err.Error(), "read owner ConfigMap shop/c: ") {
				t.Errorf("got %v", err)
			}
			for _, sentinel := range []error{lineage.ErrNotFound, lineage.ErrForbidden, lineage.ErrNoKind} {
				if got, want := errors.Is(err, sentinel), sentinel == test.is; got != want {
					t.Errorf("%v is %v: %t", err, sentinel, got)
				}
			}
			server.Refuse(allowAll)
			if _, err := reader.Begin("shop").Get(t.Context(), refOf(owner)); err != nil {
				t.Errorf("the failure was cached: %v", err)
			}
		})
	}
}

func TestReads_InvalidReferenceMakesNoRequest(t *testing.T) {
	long := strings.Repeat("x", 1<<20)
	for _, test := range []struct {
		name string
		ref  lineage.Ref
		is   error
	}{
		{name: "a Secret is never read", ref: lineage.Ref{GroupKind: schema.GroupKind{Kind: "Secret"}, Namespace: "shop", Name: "s"}, is: lineage.ErrForbidden},
		{name: "a name that climbs out of its path", ref: lineage.Ref{GroupKind: schema.GroupKind{Kind: "ConfigMap"}, Namespace: "shop", Name: "../secrets/s"}, is: lineage.ErrNotFound},
		{name: "a name of two dots", ref: lineage.Ref{GroupKind: schema.GroupKind{Kind: "ConfigMap"}, Namespace: "shop", Name: ".."}, is: lineage.ErrNotFound},
		{name: "a name of a million letters", ref: lineage.Ref{GroupKind: schema.GroupKind{Kind: "ConfigMap"}, Namespace: "shop", Name: long}, is: lineage.ErrNotFound},
		{name: "a kind of a million letters", ref: lineage.Ref{GroupKind: schema.GroupKind{Kind: long}, Namespace: "shop", Name: "c"}, is: lineage.ErrNoKind},
	} {
		t.Run(test.name, func(t *testing.T) {
			server := serve(t)
			reads := newReader(t, server, cluster.Options{}).Begin("shop")
			for _, get := range []lineage.Getter{reads, reads.Live()} {
				if _, err := get.Get(t.Context(), test.ref); !errors.Is(err, test.is) {
					t.Errorf("got %v, wanted %v", err, test.is)
				}
			}
			if server.Reads() != 0 || server.RequestCount("/apis") != 0 {
				t.Errorf("%d reads, %d discoveries", server.Reads(), server.RequestCount("/apis"))
			}
		})
	}
}

func TestReads_CancellationDoesNotAffectOthers(t *testing.T) {
	world := chains.Draw("Pod shop/p < ConfigMap c")
	owner := world.Find("ConfigMap", "c")
	server := serve(t, world)
	arrived, held := make(chan struct{}), make(chan struct{})
	server.Before(func(r *http.Request) {
		if r.URL.Path == apiserver.Path(owner) {
			close(arrived) // panics on a second read
			<-held
		}
	})
	reader := newReader(t, server, cluster.Options{})
	short, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	all.Go(func() {
		if _, err := reader.Begin("shop").Get(short, refOf(owner)); !errors.Is(err, context.Canceled) {
			t.Errorf("the first review got %v", err)
		}
	})
	<-arrived
	cancel()
	all.Go(func() {
		if _, err := reader.Begin("shop").Get(t.Context(), refOf(owner)); err != nil {
			t.Errorf("the second review got %v", err)
		}
	})
	time.Sleep(10 * time.Millisecond)
	close(held)
	all.Wait()
}

func TestReads_KeepsOnlyFluxLabels(t *testing.T) {
	world := chains.Draw("Pod shop/p < ConfigMap c")
	owner := world.Find("ConfigMap", "c")
	owner.Labels["heap"], owner.Labels[lineage.LabelFluxName] = strings.Repeat("x", 1<<20), "web"
	server := serve(t, world)
	reader := newReader(t, server, cluster.Options{})
	for range 2 {
		got, err := reader.Begin("shop").Get(t.Context(), refOf(owner))
		if err != nil || len(got.Labels) != 1 || got.Labels[lineage.LabelFluxName] != "web" {
			t.Fatalf("labels %v, %v", got.Labels, err)
		}
	}
	if server.Reads() != 1 {
		t.Errorf("%d reads, wanted 1", server.Reads())
	}
}

func TestReads_CacheExpires(t *testing.T) {
	world := chains.Draw("Pod shop/p < ConfigMap c")
	owner := world.Find("ConfigMap", "c")
	server := serve(t, world)
	reader := newReader(t, server, cluster.Options{CacheTTL: time.Nanosecond})
	for range 2 {
		if _, err := reader.Begin("shop").Get(t.Context(), refOf(owner)); err != nil {
			t.Fatal(err)
		}
	}
	if server.Reads() != 2 {
		t.Errorf("%d reads, wanted 2", server.Reads())
	}
}

// countingObserver counts Observer events.
type countingObserver struct {
	mu     sync.Mutex
	counts map[string]int
}

func (c *countingObserver) add(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts[key]++
}

func (c *countingObserver) LiveRead(kind schema.GroupKind, result string) {
	c.add(kind.Kind + " " + result)
}
func (c *countingObserver) Memo(hit bool) { c.add(fmt.Sprintf("memo %t", hit)) }

func TestObserver_SeesRequestsAndCacheLookups(t *testing.T) {
	world := chains.Draw("Pod shop/web-x < ReplicaSet web-7c < Deployment web @ shop/web")
	server := serve(t, world)
	counts := &countingObserver{counts: map[string]int{}}
	reader := newReader(t, server, cluster.Options{Releases: staticReleases{world}, Observer: counts})
	assertResolves(t, world, reader.Begin("shop"))
	assertResolves(t, world, reader.Begin("shop"))
	gone := refOf(world.Find("Deployment", "web"))
	gone.Name = "gone"
	_, _ = reader.Begin("shop").Get(t.Context(), gone)
	want := map[string]int{
		"APIGroupDiscoveryList found": 1, "ReplicaSet found": 1, "Deployment found": 1, "Deployment not_found": 1,
		"memo true": 4, "memo false": 3,
	}
	if diff := cmp.Diff(want, counts.counts); diff != "" {
		t.Errorf("wanted (-), got (+):\n%s", diff)
	}
}

// Metrics, and errors while the API server is down, are visible to others. A release for another
// namespace must cause the same requests and metrics as one that does not exist.
func TestObserver_ForeignReleaseLooksMissing(t *testing.T) {
	told := map[string]map[string]int{}
	for _, chain := range []string{"Pod shop/p @ flux/web", "Pod shop/p @ flux/web ->other", "Pod shop/p @ flux/web !remote", "absent"} {
		world, known := chains.Draw("Pod shop/p @ flux/web"), staticReleases{chains.Draw(strings.Replace(chain, "absent", "Pod shop/p", 1))}
		server := serve(t, known.World)
		counts := &countingObserver{counts: map[string]int{}}
		reader := newReader(t, server, cluster.Options{Releases: known, Observer: counts})
		if outcome, ok := lineage.Trace(t.Context(), world.Start, reader.Begin("shop")).(lineage.Unmanaged); !ok {
			t.Errorf("%s: %+v", chain, outcome)
		}
		told[chain] = counts.counts
	}
	for chain, counts := range told {
		if diff := cmp.Diff(told["absent"], counts); diff != "" {
			t.Errorf("%s: Observer events differ from those for a missing release (-missing +got):\n%s", chain, diff)
		}
	}
}

func TestNew_RequiresConfig(t *testing.T) {
	if _, err := cluster.New(cluster.Options{}); err == nil {
		t.Error("New succeeded without a Config")
	}
}
