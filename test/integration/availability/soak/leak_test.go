package soak_test

import (
	"bytes"
	"io"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// usage is what an idle replica uses at one time.
type usage struct {
	isLeader   bool
	heapMiB    float64 // live after the last garbage collection
	goroutines float64
}

// measureIdle pauses the stream and returns the usage of a replica. It closes the idle connections and takes the least
// of several readings, because each connection has a goroutine, and the controllers keep sending requests.
func (s *soak) measureIdle(r *replica) usage {
	s.stream.pause.Lock()
	defer s.stream.pause.Unlock()

	least := usage{isLeader: s.isLeader(r), heapMiB: math.Inf(1), goroutines: math.Inf(1)}
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	for range 10 {
		s.service.transport.CloseIdleConnections()
		<-ticker.C
		metrics := r.scrape(s.t)
		least.heapMiB = min(least.heapMiB, gauge(s.t, metrics, "go_gc_heap_live_bytes")/(1<<20))
		least.goroutines = min(least.goroutines, gauge(s.t, metrics, "go_goroutines"))
	}
	return least
}

func (s *soak) isLeader(r *replica) bool {
	log, err := os.ReadFile(filepath.Join(s.ControlPlane.Dir(), r.name+".log"))
	objects.Must(s.t, err)
	return bytes.LastIndex(log, []byte(`"elected"`)) > bytes.LastIndex(log, []byte(`"not elected"`))
}

func (r *replica) scrape(t *testing.T) []byte {
	t.Helper()
	response, err := http.Get(r.metrics)
	objects.Must(t, err)
	defer response.Body.Close()
	metrics, err := io.ReadAll(response.Body)
	objects.Must(t, err)
	return metrics
}

func gauge(t *testing.T, metrics []byte, name string) float64 {
	t.Helper()
	match := regexp.MustCompile(`(?m)^` + name + ` (.*)$`).FindSubmatch(metrics)
	if match == nil {
		t.Fatalf("the replica has no metric %s", name)
	}
	value, err := strconv.ParseFloat(string(match[1]), 64)
	objects.Must(t, err)
	return value
}

// checkNoLeak compares the median usage in the first third of the samples with that in the last third. A leader uses
// more, so it takes only the samples of the role that the replica had most often. The median ignores a sample that
// was taken while a new leader was starting its tasks.
//
// For the heap, the middle third is the baseline. The test keeps creating workloads, whose owners stay cached for ten
// minutes, so the heap of a new replica grows at first.
func checkNoLeak(t *testing.T, samples []usage) {
	t.Helper()
	const (
		// The number varies with the leader's work and with watches that reconnect. A leak of one goroutine in each
		// fault adds at least six.
		maxGoroutineGrowth = 5
		maxHeapGrowthMiB   = 1
	)
	asLeader := slices.DeleteFunc(slices.Clone(samples), func(u usage) bool { return !u.isLeader })
	compared := slices.DeleteFunc(slices.Clone(samples), func(u usage) bool { return u.isLeader })
	if len(asLeader) > len(compared) {
		compared = asLeader
	}

	third := len(compared) / 3
	first, middle, last := medianUsage(compared[:third]), medianUsage(compared[third:2*third]), medianUsage(compared[len(compared)-third:])
	t.Logf("samples of the replica that kept running (leader, heap in MiB, goroutines): %.3v", samples)
	t.Logf("its heap was %.1f, %.1f and %.1f MiB, and its goroutines went from %.0f to %.0f", first.heapMiB, middle.heapMiB, last.heapMiB, first.goroutines, last.goroutines)
	if last.heapMiB > middle.heapMiB+maxHeapGrowthMiB {
		t.Errorf("the heap grew by more than %d MiB", maxHeapGrowthMiB)
	}
	if last.goroutines > first.goroutines+maxGoroutineGrowth {
		t.Errorf("the number of goroutines grew by more than %d", maxGoroutineGrowth)
	}
}

func medianUsage(samples []usage) usage {
	var heaps, goroutines []float64
	for _, u := range samples {
		heaps, goroutines = append(heaps, u.heapMiB), append(goroutines, u.goroutines)
	}
	slices.Sort(heaps)
	slices.Sort(goroutines)
	return usage{heapMiB: heaps[len(samples)/2], goroutines: goroutines[len(samples)/2]}
}
