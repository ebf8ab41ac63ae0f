package main

import (
	"sync"
	"time"
)

// How much garbage may gather beside what the page holds, in percent of it. The runtime's 100 all the
// time would double a large cluster; and a collection of one takes half as long as a question.
const (
	garbageAtRest = 30
	garbageAsked  = 80
)

// drawing is how long it may take to draw an answer. The collection after a question is overdue as
// it begins, so whoever allocates meanwhile has to wait for it.
const drawing = 100 * time.Millisecond

// pace has garbage collected while somebody reads an answer, and not while they wait for one.
type pace struct {
	set  func(percent int) int
	mu   sync.Mutex
	open int // questions
}

// ask counts a question until it is answered.
func (p *pace) ask() (answered func()) {
	p.count(1)
	return func() { p.count(-1) }
}

func (p *pace) count(questions int) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch p.open += questions; p.open {
	case 0:
		time.AfterFunc(drawing, p.rest)
	case 1:
		p.set(garbageAsked)
	default: // with several, what each holds would count for the page's
		p.set(garbageAtRest)
	}
}

func (p *pace) rest() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.open == 0 {
		p.set(garbageAtRest)
	}
}
