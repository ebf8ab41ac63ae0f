package cluster_test

import (
	"testing"
	"time"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

func TestReads_ReportReadsTopLevelOwnerOnce(t *testing.T) {
	old := chains.Draw("Pod shop/a < ReplicaSet web-1 < Deployment web")
	next := chains.Draw("Pod shop/b < ReplicaSet web-2 < Deployment web")
	server := serve(t, old, next)
	reader, began := newReader(t, server, cluster.Options{}), cluster.Now()
	for _, world := range []*chains.World{old, next} {
		lineage.Trace(t.Context(), world.Start, reader.BeginAsOf("shop", began))
	}
	if got := server.Reads(); got != 3 {
		t.Errorf("%d reads of two ReplicaSets and their Deployment", got)
	}
}

func TestReads_RefreshesTopLevelOwner(t *testing.T) { checkRefresh(t, "Deployment web", 1) }

func TestReads_RefreshesOwnedDeployment(t *testing.T) {
	checkRefresh(t, "Deployment web < StatefulSet operator", 2)
}

// checkRefresh changes the class of the Deployment web, which is the first of the owners above a ReplicaSet.
func checkRefresh(t *testing.T, owners string, wantReads int) {
	t.Parallel()
	const key = "affinity.cozystack.io/class"
	old := chains.Draw("Pod shop/a < ReplicaSet web-1 < " + owners)
	next := chains.Draw("Pod shop/b < ReplicaSet web-2 < " + owners)
	server := serve(t, old, next)
	reader := newReader(t, server, cluster.Options{})
	annotate := func(class string) {
		deployment := *old.Find("Deployment", "web")
		deployment.Annotations = map[string]string{key: class}
		server.Add(t, chains.JSON(&deployment))
	}
	classOf := func(world *chains.World) string {
		return lineage.Trace(t.Context(), world.Start, reader.Begin("shop")).(lineage.Unmanaged).Chain[2].Object.Annotations[key]
	}
	annotate("dc1")
	classOf(old)
	annotate("dc2")
	if got := classOf(next); got != "dc2" {
		t.Errorf("the first Pod of a new ReplicaSet sees %q", got)
	}

	annotate("dc3")
	reads, start := server.Reads(), time.Now()
	for classOf(old) != "dc3" {
		if time.Since(start) > time.Minute {
			t.Fatal("the annotation of a cached owner is never read again")
		}
		time.Sleep(50 * time.Millisecond)
	}
	if got := server.Reads() - reads; got != wantReads {
		t.Errorf("%d reads until the change was seen, want %d", got, wantReads)
	}
}
