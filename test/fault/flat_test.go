package fault_test

import (
	"slices"
	"testing"
	"time"
)

// sample is what the replica that stays takes at a moment.
type sample struct {
	at         time.Duration
	heap       float64 // MiB that the last collection left
	goroutines float64
}

// flat wants neither memory nor goroutines to grow: by the least of each minute, since
// reviews come and go, and after the first quarter, in which caches fill.
func flat(t *testing.T, samples []sample) {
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
	goroutines := slope(minutes, func(s sample) float64 { return s.goroutines })
	t.Logf("the least of each minute: %.1f to %.1f MiB, %.2f MiB an hour; %.0f goroutines, %.1f an hour", minutes[0].heap, minutes[len(minutes)-1].heap, heap, minutes[0].goroutines, goroutines)
	t.Logf("minute by minute: %.3v", minutes)
	if minutes[0].heap == 0 {
		t.Error("the replica does not tell of its memory")
	}
	const enough = 10 // minutes for a slope to mean something
	if len(minutes) >= enough && (heap > 1 || goroutines > 10) {
		t.Errorf("it grows by %.2f MiB and %.1f goroutines an hour", heap, goroutines)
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
