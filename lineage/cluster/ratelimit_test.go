package cluster_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

func configMap(namespace string, number int) lineage.Ref {
	kind := schema.GroupKind{Kind: "ConfigMap"}
	return lineage.Ref{GroupKind: kind, Namespace: namespace, Name: fmt.Sprintf("c%d", number), UID: "u"}
}

func TestShares_ConcurrencyIsPerNamespace(t *testing.T) {
	world := chains.Draw("Pod quiet/p < ConfigMap c")
	server := serve(t, world)
	held, arrived := make(chan struct{}), make(chan struct{}, 100)
	server.Before(func(r *http.Request) {
		if strings.Contains(r.URL.Path, "/namespaces/loud/") {
			arrived <- struct{}{}
			<-held
		}
	})
	reader := newReader(t, server, cluster.Options{Timeout: time.Minute, Share: cluster.Share{Concurrency: 4}})
	short, cancel := context.WithCancel(t.Context())
	var loud sync.WaitGroup
	for i := range 50 {
		loud.Go(func() {
			if _, err := reader.Begin("loud").Get(short, configMap("loud", i)); !isTemporary(err) {
				t.Errorf("a read that had to wait: %v", err)
			}
		})
	}
	for range 4 {
		<-arrived
	}
	resolved := make(chan error)
	go func() {
		_, err := reader.Begin("quiet").Get(t.Context(), refOf(world.Find("ConfigMap", "c")))
		resolved <- err
	}()
	if err := <-resolved; err != nil {
		t.Error(err)
	}
	if len(arrived) != 0 {
		t.Errorf("%d more reads in flight than the namespace's four", len(arrived))
	}
	cancel()
	loud.Wait()
	close(held)
}

func TestShares_RateLimitIsPerNamespace(t *testing.T) {
	server := serve(t)
	reader := newReader(t, server, cluster.Options{
		Timeout: time.Second, Share: cluster.Share{QPS: 0.001, Burst: 5},
	})
	for i := range 5 {
		_, err := reader.Begin("loud").Get(t.Context(), configMap("loud", i))
		if isTemporary(err) {
			t.Fatalf("read %d: %v", i, err)
		}
	}
	if _, err := reader.Begin("loud").Get(t.Context(), configMap("loud", 5)); !isTemporary(err) {
		t.Errorf("got %v", err)
	}
	if _, err := reader.Begin("quiet").Get(t.Context(), configMap("quiet", 0)); isTemporary(err) {
		t.Errorf("another namespace: %v", err)
	}
	if server.Reads() != 6 {
		t.Errorf("%d reads, wanted 6", server.Reads())
	}
}
