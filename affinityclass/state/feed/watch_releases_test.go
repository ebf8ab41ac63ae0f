package feed_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// watchedReleases is the release cache of a State that a watch keeps current.
type watchedReleases struct {
	*state.Releases
	watch *feed.Watch
}

func (f watchedReleases) HasSynced() bool { return f.watch.HasSynced(state.HelmRelease) }

// serveWorlds starts a fake API server that holds the objects of the worlds.
func serveWorlds(t *testing.T, worlds ...*chains.World) *apiserver.Server {
	t.Helper()
	server := apiserver.New(t, "")
	for _, world := range worlds {
		for _, object := range world.Objects {
			server.Add(t, chains.JSON(object))
		}
	}
	return server
}

// startReleaseWatch runs a real watch against the server.
func startReleaseWatch(t *testing.T, s *apiserver.Server) watchedReleases {
	t.Helper()
	config := s.Config()
	config.QPS = 0
	watcher, err := client.NewWithWatch(config, client.Options{Scheme: state.Scheme()})
	if err != nil {
		t.Fatal(err)
	}
	kept := state.New(state.Options{Extent: state.PoliciesOnly})
	f := watchedReleases{kept.Releases(), feed.NewWatch(watcher, kept, logr.Discard())}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- f.watch.Start(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		s.CloseClientConnections()
	})
	return f
}

func TestWatch_KeepsReleasesCurrent(t *testing.T) {
	world := chains.Draw("Pod shop/p @ shop/web-db @ shop/web", "Pod shop/q @ shop/guest !remote", "Pod shop/r @ flux/far ->shop")
	server := serveWorlds(t, world)
	releases := startReleaseWatch(t, server)
	harness.Holds(t, "synced", releases.HasSynced)
	for _, name := range []string{"web-db", "web", "guest", "far"} {
		want := world.Find("HelmRelease", name)
		got, ok := releases.Release(want.Namespace, name)
		if diff := cmp.Diff(want, got); !ok || diff != "" {
			t.Errorf("wanted (-), got (+):\n%s", diff)
		}
	}
	web := world.Find("HelmRelease", "web")
	ready := func(wanted bool) func() bool {
		return func() bool { got, ok := releases.Release("shop", "web"); return ok && got.Release.Ready == wanted }
	}
	changed := *web
	changed.Release = &lineage.Release{Generation: 2}
	server.Add(t, chains.JSON(&changed))
	harness.Holds(t, "a change is seen", ready(false))
	server.Remove(apiserver.Path(&changed))
	harness.Holds(t, "a removal is seen", func() bool { _, ok := releases.Release("shop", "web"); return !ok })
	server.Add(t, chains.JSON(web))
	harness.Holds(t, "an addition is seen", ready(true))
	before := server.Reads()
	reader, err := cluster.New(cluster.Options{Config: server.Config(), Releases: releases})
	if err != nil {
		t.Fatal(err)
	}
	outcome := lineage.Trace(t.Context(), world.Start, reader.Begin("shop"))
	if _, ok := outcome.(lineage.Resolved); !ok {
		t.Errorf("got %+v, want a release", outcome)
	}
	if server.Reads() != before {
		t.Errorf("%d live reads of watched releases", server.Reads()-before)
	}
}

func TestWatch_StartsWhenReleaseCRDAppears(t *testing.T) {
	world := chains.Draw("Pod shop/p @ shop/web")
	server := serveWorlds(t, world)
	server.Unserve("helmreleases")
	releases := startReleaseWatch(t, server)
	harness.Holds(t, "synced, since there is nothing to hold", releases.HasSynced)
	if _, ok := releases.Release("shop", "web"); ok {
		t.Fatal("a release from nowhere")
	}
	server.Serve(chains.Kinds()["HelmRelease"])
	harness.Holds(t, "the release is there", func() bool { _, ok := releases.Release("shop", "web"); return ok })
	harness.Holds(t, "synced", releases.HasSynced)
}

func TestWatch_NotSyncedWhenReleaseListIsForbidden(t *testing.T) {
	server := serveWorlds(t)
	server.Refuse(func(path string) *apierrors.StatusError {
		if strings.HasSuffix(path, "/helmreleases") {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "helmreleases"}, "", nil)
		}
		return nil
	})
	releases := startReleaseWatch(t, server)
	harness.Holds(t, "a list was tried", func() bool { return server.RequestCount("/apis/helm.toolkit.fluxcd.io/v2/helmreleases") > 0 })
	time.Sleep(50 * time.Millisecond)
	if releases.HasSynced() {
		t.Error("synced without a list")
	}
}
