package fault_test

import (
	"math"
	"slices"
	"sync"
	"testing"
	"time"
)

// sample is the resource usage of the long-running replica at one time.
type sample struct {
	at         time.Duration
	heap       float64 // live heap after the last garbage collection, in MiB
	goroutines float64
}

// countIdleGoroutines pauses the load, closes all connections and counts a replica's goroutines.
// Under load the count varies too much, because each connection has one or two.
func countIdleGoroutines(t *testing.T, s server, working *sync.RWMutex) float64 {
	t.Helper()
	working.Lock()
	defer working.Unlock()
	least := math.Inf(1)
	for range 10 {
		service.closeConnections()
		time.Sleep(200 * time.Millisecond)
		least = min(least, s.scrape(t)["go_goroutines"])
	}
	t.Logf("%.0f goroutines when idle", least)
	return least
}

// checkNoLeak fails if memory or goroutines grow after the first quarter of the run, during which
// the caches fill. It uses each minute's smallest heap, to leave out the reviews in flight.
func checkNoLeak(t *testing.T, samples []sample, idle []float64) {
	t.Helper()
	last := samples[len(samples)-1].at
	var minutes []sample
	for _, s := range samples {
		if s.at < last/4 {
			continue
		}
		minute := int((s.at - last/4) / time.Minute)
		if minute >= len(minutes) {
			minutes = append(minutes, s)
			continue
		}
		minutes[minute].heap = min(minutes[minute].heap, s.heap)
		minutes[minute].goroutines = min(minutes[minute].goroutines, s.goroutines)
	}
	heap := slope(minutes, func(s sample) float64 { return s.heap })
	t.Logf("smallest heap per minute: %.1f to %.1f MiB, %.2f MiB per hour; idle goroutines: %v", minutes[0].heap, minutes[len(minutes)-1].heap, heap, idle)
	t.Logf("samples per minute: %.3v", minutes)
	if minutes[0].heap == 0 {
		t.Error("the replica reports no heap metric")
	}
	const minSamples = 10 // A slope over fewer minutes is noise.
	if len(minutes) >= minSamples && heap > 1 {
		t.Errorf("the heap grows by %.2f MiB per hour", heap)
	}
	const transient = 2 // for example, during a lease renewal
	if idle[len(idle)-1] > idle[0]+transient {
		t.Errorf("goroutines leak: %v", idle)
	}
}

// slope returns the growth per hour as the median slope of all pairs (the Theil-Sen estimator).
func slope(samples []sample, of func(sample) float64) float64 {
	if len(samples) < 2 {
		return 0
	}
	var slopes []float64
	for i, a := range samples {
		for _, b := range samples[i+1:] {
			slopes = append(slopes, (of(b)-of(a))/(b.at-a.at).Hours())
		}
	}
	slices.Sort(slopes)
	return slopes[len(slopes)/2]
}
