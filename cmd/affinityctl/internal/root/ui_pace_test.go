package root

import (
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// playedHeap stands in for the runtime's. A collection takes a second, and leaves what is reached.
type playedHeap struct{ reached, live, used, percent, collections atomic.Int64 }

func (h *playedHeap) heap() (live, used int64) { return h.live.Load(), h.used.Load() }

func (h *playedHeap) setPercent(to int) { h.percent.Store(int64(to)) }

func (h *playedHeap) collect() {
	time.Sleep(time.Second)
	h.collections.Add(1)
	h.left(h.reached.Load())
}

func (h *playedHeap) left(live int64) { h.live.Store(live); h.used.Store(live) }

// holds checks, a moment later, at which size the next collection is to end.
func (h *playedHeap) holds(t *testing.T, when string, want int64) {
	t.Helper()
	time.Sleep(glance)
	synctest.Wait()
	if goal := h.live.Load() * (100 + h.percent.Load()) / 100; goal > want || goal < want*99/100 {
		t.Errorf("%s: the heap may grow to %d, want %d", when, goal, want)
	}
}

func paceAt(held int64) (*pace, *playedHeap) {
	h := &playedHeap{}
	h.reached.Store(held)
	p := &pace{collector: h}
	p.rest()
	return p, h
}

func TestWhatAQuestionHasInHandMakesNoRoomForMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, h := paceAt(1000)
		h.holds(t, "at rest", 1300)
		answered := p.ask()
		h.holds(t, "asked", 1700)
		h.left(1400)
		h.holds(t, "collected meanwhile", 1700)
		h.left(3000)
		h.holds(t, "the question needs more", 4000)
		answered()
		h.holds(t, "the answer is being drawn", 4000)
		time.Sleep(time.Minute)
		h.holds(t, "it is drawn", 1300)
	})
}

func TestWhatIsHeldIsFoundWhileNobodyAsks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, h := paceAt(1000)
		p.ask()()
		time.Sleep(time.Minute)
		if n := h.collections.Load(); n != 1 {
			t.Errorf("%d collections, though the question left no garbage", n)
		}

		h.reached.Store(2000)
		h.used.Store(2000)
		p.ask()()
		time.Sleep(2 * drawing)
		answered := p.ask() // during the collection
		time.Sleep(time.Minute)
		h.holds(t, "what it left may be the question's", 2500)
		answered()
		time.Sleep(time.Minute)
		answered = p.ask()
		h.holds(t, "the cluster has grown", 3400)
		answered()
		time.Sleep(time.Minute)
	})
}

func TestTheRuntimeTellsOfItsHeap(t *testing.T) {
	kept := make([]byte, 8<<20)
	ofRuntime{}.collect()
	if live, used := (ofRuntime{}).heap(); min(live, used) < int64(len(kept)) {
		t.Errorf("%d bytes are live and %d used, with %d in hand", live, used, len(kept))
	}
	runtime.KeepAlive(kept)
}
