package fault_test

import (
	"math"
	"slices"
	"sync"
	"testing"
	"time"
)

// sample is what the replica that stays takes at a moment.
type sample struct {
	at         time.Duration
	heap       float64 // MiB that the last collection left
	goroutines float64
}

// atRest counts the goroutines of a replica while nobody asks it, and no caller is connected. Under
// load it has one or two for each connection, of which the balancer gives it thirty more or less.
func atRest(t *testing.T, s server, working *sync.RWMutex) float64 {
	t.Helper()
	working.Lock()
	defer working.Unlock()
	least := math.Inf(1)
	for range 10 {
		service.cut()
		time.Sleep(200 * time.Millisecond)
		least = min(least, s.scrape(t)["go_goroutines"])
	}
	t.Logf("%.0f goroutines at rest", least)
	return least
}

// flat wants neither memory nor goroutines to grow after the first quarter, in which caches fill:
// memory by the least of each minute, since reviews come and go, and goroutines by those at rest.
func flat(t *testing.T, samples []sample, idle []float64) {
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
	t.Logf("the least of each minute: %.1f to %.1f MiB, %.2f MiB an hour; goroutines at rest: %v", minutes[0].heap, minutes[len(minutes)-1].heap, heap, idle)
	t.Logf("minute by minute: %.3v", minutes)
	if minutes[0].heap == 0 {
		t.Error("the replica does not tell of its memory")
	}
	const enough = 10 // minutes for a slope to mean something
	if len(minutes) >= enough && heap > 1 {
		t.Errorf("it grows by %.2f MiB an hour", heap)
	}
	const passing = 2 // as for a lease that is renewed
	if idle[len(idle)-1] > idle[0]+passing {
		t.Errorf("goroutines are left behind: %v", idle)
	}
}

// slope is the median of the slopes between all pairs (Theil and Sen), an hour.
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
