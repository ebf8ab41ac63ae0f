package cluster_test

import (
	"errors"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/test/harness/chains"
)

// A cluster without HelmReleases admits Pods as unmanaged, so that fact must never be cached.
func TestReads_HelmReleaseAbsenceIsNotCached(t *testing.T) {
	world := chains.Draw("Pod shop/p @ shop/web")
	server := serve(t, world)
	server.Unserve("helmreleases")
	reader := newReader(t, server, cluster.Options{RefreshPace: time.Nanosecond, MissAge: time.Hour})
	for range 10 {
		outcome := lineage.Trace(t.Context(), world.Start, reader.Begin("shop"))
		if _, ok := outcome.(lineage.Unmanaged); !ok {
			t.Fatalf("without releases: %+v", outcome)
		}
	}
	if server.Asked("/apis") > 2 {
		t.Errorf("%d discoveries", server.Asked("/apis"))
	}
	server.Serve(chains.Kinds()["HelmRelease"])
	assertResolves(t, world, reader.Begin("shop"))

	// Any other unserved kind is reported as ErrNoKind.
	if _, err := reader.Begin("shop").Get(t.Context(), unknownKindRef(1)); !errors.Is(err, lineage.ErrNoKind) {
		t.Errorf("got %v", err)
	}
}
