package cluster_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/test/harness/chains"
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

// BenchmarkNoisyNeighbor reports the median latency of uncached reads while another namespace
// requests missing objects in a loop, as a ratio to the latency without that load. The target is
// below 2. The server delays each response so that queueing, not CPU time, dominates.
func BenchmarkNoisyNeighbor(b *testing.B) {
	server := serve(b)
	server.Before(func(*http.Request) { time.Sleep(10 * time.Millisecond) })
	reader := newReader(b, server, cluster.Options{})
	next := 0
	measure := func() time.Duration {
		next += 31
		return medianRead(b, reader, next)
	}
	measure() // warm up connections and discovery
	var alone, underLoad time.Duration
	for round := 0; b.Loop(); round++ {
		alone += measure()
		stop := makeNoise(b, reader, round)
		underLoad += measure()
		stop()
	}
	b.ReportMetric(float64(underLoad)/float64(alone), "latency-ratio")
}

func medianRead(t testing.TB, reader *cluster.Reader, from int) time.Duration {
	t.Helper()
	var took []time.Duration
	for i := range 31 {
		began := time.Now()
		if _, err := reader.Begin("quiet").Get(t.Context(), configMap("quiet", from+i)); isTemporary(err) {
			t.Fatal(err)
		}
		took = append(took, time.Since(began))
	}
	slices.Sort(took)
	return took[len(took)/2]
}

func makeNoise(t testing.TB, reader *cluster.Reader, round int) (stop func()) {
	noise, cancel := context.WithCancel(t.Context())
	var loud sync.WaitGroup
	for i := range 32 {
		loud.Go(func() {
			for j := 0; noise.Err() == nil; j++ {
				number := (round*32+i)*1_000_000 + j
				short, done := context.WithTimeout(noise, 100*time.Millisecond)
				_, _ = reader.Begin("loud").Get(short, configMap("loud", number))
				_, _ = reader.Begin("loud").Get(short, unknownKindRef(number))
				done()
				time.Sleep(10 * time.Millisecond)
			}
		})
	}
	time.Sleep(100 * time.Millisecond)
	return func() { cancel(); loud.Wait() }
}
