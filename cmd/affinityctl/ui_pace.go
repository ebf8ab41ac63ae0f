package main

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"
)

// How far the heap may grow beyond what the page holds, in percent of that. The runtime's 100 all the
// time would double a large cluster; and a collection of one takes half as long as a question.
const (
	beyondAtRest = 30
	beyondAsked  = 70
)

const (
	// drawing is how long it may take to draw an answer. Who allocates during a collection has to help it.
	drawing = 100 * time.Millisecond
	// glance is how soon the end of a collection is noticed.
	glance = 20 * time.Millisecond
)

// collector is that of the runtime.
type collector interface {
	heap() (live, used int64) // in bytes: what the last collection left, and what there is now
	collect()
	setPercent(int) // as GOGC
}

// pace has garbage collected while somebody reads an answer, and not while they wait for one.
type pace struct {
	collector
	open, asked atomic.Int64 // questions: now, and so far
	held        atomic.Int64 // bytes that were live without any
	steering    sync.Mutex
}

// ask counts a question until it is answered, and its answer drawn.
func (p *pace) ask() (answered func()) {
	if p == nil {
		return func() {}
	}
	p.open.Add(1)
	p.asked.Add(1)
	drawn := make(chan struct{})
	go p.follow(drawn)
	return func() { time.AfterFunc(drawing, func() { close(drawn) }) }
}

func (p *pace) follow(drawn <-chan struct{}) {
	for ticks := time.Tick(glance); ; {
		p.steer()
		select {
		case <-ticks:
		case <-drawn:
			p.open.Add(-1)
			p.rest()
			return
		}
	}
}

// steer keeps the bound where it is when a collection comes during a question. The runtime would take
// what that has in hand for held, and leave room for more of both. Questions that need more get half
// as much again.
func (p *pace) steer() {
	p.steering.Lock()
	defer p.steering.Unlock()
	percent, held := beyondAtRest, p.held.Load()
	if live, _ := p.heap(); p.open.Load() > 0 && live > 0 {
		percent = int(max(held*(100+beyondAsked)-live*100, (live-held)*50) / live)
	}
	p.setPercent(percent)
}

// rest makes room for the next question where none is open, and finds what is held.
func (p *pace) rest() {
	if p == nil {
		return
	}
	defer p.steer()
	asked := p.asked.Load()
	if _, used := p.heap(); p.open.Load() > 0 || used*100 < p.held.Load()*(100+beyondAtRest) {
		return
	}
	p.collect()
	if live, _ := p.heap(); p.asked.Load() == asked {
		p.held.Store(live)
	}
}

type ofRuntime struct{}

func (ofRuntime) collect()               { runtime.GC() }
func (ofRuntime) setPercent(percent int) { debug.SetGCPercent(percent) }

func (ofRuntime) heap() (live, used int64) {
	read := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(read)
	return int64(read[0].Value.Uint64()), int64(read[1].Value.Uint64()) //nolint:gosec // no heap is so large
}
