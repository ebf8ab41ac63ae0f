package cluster_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
)

// A cache entry outlives its object, so no ResourceQuota limits it. 16,384 large entries would
// take gigabytes.
func TestOwnerCache_DoesNotRetainLongStrings(t *testing.T) {
	const many, long, releases = 32, 256 << 10, "helm.toolkit.fluxcd.io/v2"
	const stored = `{"apiVersion":%q,"kind":%q,"metadata":{"namespace":"shop","name":"%d","uid":"u","annotations":{"affinity.cozystack.io/resolve":%q}}}`
	server := serve(t)
	for i := range many {
		server.Add(t, fmt.Appendf(nil, stored, "apps/v1", "ReplicaSet", i, ""))
		server.Add(t, fmt.Appendf(nil, stored, releases, "HelmRelease", i, strings.Repeat("x", long)))
	}
	for what, names := range map[string]func(int) (version, kind string){
		"the version of an owner":         func(int) (string, string) { return "apps/" + strings.Repeat("v", long), "ReplicaSet" },
		"the version of an unserved kind": func(i int) (string, string) { return "apps/" + strings.Repeat("v", long), fmt.Sprint("K", i) },
		"the annotations of a release":    func(int) (string, string) { return releases, "HelmRelease" },
	} {
		reader := newReader(t, server, cluster.Options{MinInterval: time.Nanosecond, RefreshPace: time.Nanosecond, Share: cluster.Share{RefreshBurst: many}})
		before := cluster.Heap()
		for i := range many {
			owner := metav1.OwnerReference{Name: fmt.Sprint(i), UID: "u"}
			owner.APIVersion, owner.Kind = names(i)
			lineage.Trace(t.Context(), &lineage.Object{Namespace: "shop", Owners: []metav1.OwnerReference{owner}}, reader.Begin("shop"))
		}
		if took := int64(cluster.Heap()) - int64(before); took > many*long/2 {
			t.Errorf("%s: %d KiB are kept of each", what, took/many>>10)
		}
		t.Cleanup(func() { runtime.KeepAlive(reader) }) // freeing it would distort the next measurement
	}
}
