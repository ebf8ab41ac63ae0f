package nodeset

import (
	"math"
	"slices"
)

// This file searches for a counterexample to a subset check: a node that is in the inner set of
// nodes but not in the outer set. A box is one selector term, stored as the groups of label values
// (atoms) that it allows for each key.

// search looks for the point with the fewest labels that is inside an inner term and outside all
// boxes of the outer set. Its state is the inner term as a box of atoms. The state narrows as the
// search descends and is restored on backtracking. An outer box that does not intersect the state
// is called refuted.
type search struct {
	outer *union
	m     *meter
	inner term // the term being searched

	state  []atomSet // one set per key of outer
	owner  []int32   // per key, the depth that may modify the set in place; others copy it
	trail  []change
	depth  int32
	labels int // number of labels that every point of the state has

	best        int // number of labels of the best witness so far, or math.MaxInt
	witness     *Witness
	witnessTerm term // the inner term that matches the witness
}

func newSearch(outer *union, m *meter) *search {
	n := len(outer.keys)
	return &search{outer: outer, m: m, state: make([]atomSet, n), owner: make([]int32, n), best: math.MaxInt}
}

// searchTerm searches one inner term for a witness with fewer labels than the best so far.
func (s *search) searchTerm(inner term) {
	s.inner, s.labels, s.trail = inner, countRequiredLabels(inner), s.trail[:0]
	if !s.m.spend(costStartSearch+len(inner)+len(s.state)/keysPerStep) || s.shouldPrune() {
		return
	}
	for key, u := range s.outer.keys {
		s.state[key], s.owner[key] = u.full, shared
	}
	for i := range inner {
		if key, ok := s.outer.index[inner[i].key]; ok {
			s.state[key] = s.outer.keys[key].project(&inner[i].values, s.m)
		}
	}
	s.solve(s.outer.all)
}

// countRequiredLabels returns the number of labels that every node matching t must have.
func countRequiredLabels(t term) int {
	n := 0
	for i := range t {
		if !t[i].absent && t[i].key != nodeName {
			n++
		}
	}
	return n
}

// solve searches the current state. All boxes except those in open are already refuted.
func (s *search) solve(open []int32) {
	open, next, alive := s.propagate(open)
	switch {
	case !alive || s.shouldPrune():
		return
	case next == none:
		s.recordWitness()
		return
	}
	s.branch(s.outer.boxes[next], open)
}

// shouldPrune reports whether the budget is exhausted or the state cannot yield a better witness.
func (s *search) shouldPrune() bool { return s.m.exhausted() || s.labels >= s.best }

// propagate drops refuted boxes, and narrows the state wherever a box has only one exit. It returns
// the remaining boxes and the one with the fewest exits. Next is none if the minimal point is
// outside every box. Alive is false if some box has no exit.
func (s *search) propagate(boxes []int32) (open []int32, next int32, alive bool) {
	for again := true; again; boxes = open {
		again, next = false, none
		fewest := math.MaxInt
		open = make([]int32, 0, min(len(boxes), 16))
		for _, b := range boxes {
			exits, exit := s.countExits(s.outer.boxes[b])
			if exits == 0 || s.shouldPrune() {
				return nil, none, false
			}
			switch exits {
			case refuted:
			case 1:
				s.narrow(exit.key, exit.in)
				again = true
			default:
				open = append(open, b)
				if exits < fewest {
					fewest, next = exits, b
				}
			}
		}
	}
	return open, next, true
}

const (
	refuted        = -1          // the state does not intersect the box
	minimalOutside = math.MaxInt // the minimal point is already outside the box
)

// countExits returns the number of sides through which the state extends beyond the box, and the
// last such side. It may instead return refuted or minimalOutside. The minimal point is the point
// of the state that has no optional label.
func (s *search) countExits(b box) (exits int, exit *side) {
	if s.minimalPointEscapes(b) {
		return minimalOutside, nil
	}
	for i := range b {
		d := &b[i]
		if !s.m.spend(1+len(d.in)/wordsPerStep) || !s.state[d.key].intersects(d.in) {
			return refuted, nil
		}
		if s.state[d.key].intersects(d.out) {
			exits, exit = exits+1, d
		}
	}
	return exits, exit
}

// minimalPointEscapes reports whether the minimal point is outside the box. It returns true if m is
// exhausted.
func (s *search) minimalPointEscapes(b box) bool {
	i := slices.IndexFunc(b, func(d side) bool { return d.out.has(absent) && s.state[d.key].has(absent) })
	looked := i
	if i == none {
		looked = len(b)
	}
	return !s.m.spend(1+looked/sidesPerStep) || i != none
}

// branch tries each exit from a box. After an exit has been searched, the state is narrowed to
// exclude it, so no point is visited twice.
func (s *search) branch(b box, open []int32) {
	for _, d := range s.orderExits(b) {
		mark, labels := len(s.trail), s.labels
		s.depth++
		s.narrow(d.key, d.in)
		s.solve(open)
		s.depth--
		s.undo(mark, labels)
		if s.shouldPrune() {
			return
		}
		s.narrow(d.key, d.out)
	}
}

// orderExits returns the exits of a box that contains the minimal point. Exits that need no
// additional label come first, because they lead to smaller witnesses.
func (s *search) orderExits(b box) []*side {
	var free, paid []*side
	for i := range b {
		d := &b[i]
		switch state := s.state[d.key]; {
		case !state.intersects(d.out):
		case state.has(absent):
			paid = append(paid, d)
		default:
			free = append(free, d)
		}
	}
	return slices.Concat(free, paid)
}

// change records a key's previous state so that undo can restore it.
type change struct {
	key, owner int32
	state      atomSet
}

const shared = -1

// narrow removes atoms from the state of a key.
func (s *search) narrow(key int32, out atomSet) {
	state := s.state[key]
	s.m.spend(1 + len(state)/wordsPerStep)
	if s.owner[key] != s.depth {
		s.trail = append(s.trail, change{key, s.owner[key], state})
		state = slices.Clone(state)
		s.state[key], s.owner[key] = state, s.depth
	}
	had := state.has(absent)
	state.remove(out)
	if had && !state.has(absent) {
		s.labels++
	}
}

func (s *search) undo(mark, labels int) {
	for _, c := range slices.Backward(s.trail[mark:]) {
		s.state[c.key], s.owner[c.key] = c.state, c.owner
	}
	s.trail, s.labels = s.trail[:mark], labels
}
