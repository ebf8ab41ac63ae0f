package main

import "sync"

// How much garbage may gather beside what the page holds, in percent of it. The runtime's 100 all the
// time would double a large cluster; and a collection of one takes half as long as a question.
const (
	garbageAtRest = 30
	garbageAsked  = 80
)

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
	if p.open += questions; p.open == 1 { // with several, what each holds would count for the page's
		p.set(garbageAsked)
	} else {
		p.set(garbageAtRest)
	}
}
