package nodeset

import (
	"math"
	"slices"
)

// This file searches for a counterexample to a subset check: a node that is in the inner set of
// nodes but not in the outer set. The package comment has a worked example. This file uses
// these words:
//
//	witness        the counterexample
//	box            one selector term, as the groups of label values (atoms) that it allows for each key
//	side           the part of a box that is about one key: side.in has the atoms that it allows, side.out the rest
//	state          the nodes of the inner term that are still candidates, also as atoms for each key
//	absent         the atom for a node that lacks the label
//	exit           a side of an outer box on which the state has atoms that are outside that box
//	refuted        an outer box that has no node in common with the state
//	minimal point  a node of the state that omits every label that it can omit
//
// The minimal point fixes only which labels are absent. A required label may still have several atoms, some
// inside a box and some outside. Its side is then an exit that needs no additional label.

// search looks for the node with the fewest labels that is inside an inner term and outside all
// boxes of the outer set. It works like a DPLL solver: it takes every exit that is forced (propagate),
// and then tries each exit of one remaining box (branch). The state narrows as the search descends,
// and is restored on backtracking.
type search struct {
	outer *union
	m     *meter // the steps that are left
	inner term   // the term being searched

	state    []atomSet // one set per key of outer
	copiedAt []int32   // per key, the depth that copied the set and may modify it in place, or notCopied
	trail    []change  // the sets that were replaced by copies, for undo
	depth    int32     // number of nested branches
	labels   int       // number of labels that every point of the state has

	best        int // number of labels of the best witness so far, or math.MaxInt
	witness     *Witness
	witnessTerm term // the inner term that matches the witness
}

func newSearch(outer *union, m *meter) *search {
	n := len(outer.keys)
	return &search{outer: outer, m: m, state: make([]atomSet, n), copiedAt: make([]int32, n), best: math.MaxInt}
}

// searchTerm searches one inner term for a witness with fewer labels than the best so far.
func (s *search) searchTerm(inner term) {
	s.inner = inner
	s.labels = countRequiredLabels(inner)
	s.trail = s.trail[:0]
	if !s.m.spend(costStartSearch+len(inner)+len(s.state)/keysPerStep) || s.shouldPrune() {
		return
	}

	// The initial state is the inner term. A key that it does not mention can have any value.
	for key, u := range s.outer.keys {
		s.state[key] = u.full
		s.copiedAt[key] = notCopied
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
	if !alive || s.shouldPrune() {
		return
	}
	if next == none {
		s.recordWitness()
		return
	}
	s.branch(s.outer.boxes[next], open)
}

// shouldPrune reports whether the budget is exhausted or the state cannot yield a better witness.
func (s *search) shouldPrune() bool { return s.m.exhausted() || s.labels >= s.best }

// propagate drops refuted boxes, and narrows the state wherever a box has only one exit. It returns:
//   - open: the boxes that are not refuted
//   - next: the open box with the fewest exits, or none if minimalPointEscapes holds for every open box
//   - alive: false if the state is inside some box, or the search should be pruned
func (s *search) propagate(boxes []int32) (open []int32, next int32, alive bool) {
	for {
		open = make([]int32, 0, min(len(boxes), 16))
		next = none
		fewest := math.MaxInt
		narrowed := false

		for _, b := range boxes {
			if s.minimalPointEscapes(s.outer.boxes[b]) {
				if s.shouldPrune() {
					return nil, none, false
				}
				// The box needs no branch now. It stays open, because narrowing can move the minimal point into it.
				open = append(open, b)
				continue
			}

			exits, exit, refuted := s.countExits(s.outer.boxes[b])
			isStateInside := !refuted && exits == 0
			if isStateInside || s.shouldPrune() {
				return nil, none, false
			}
			switch {
			case refuted: // drop the box
			case exits == 1:
				s.removeAtoms(exit.key, exit.in) // a witness must leave the box through its only exit
				narrowed = true
			default:
				open = append(open, b)
				if exits < fewest {
					fewest = exits
					next = b
				}
			}
		}

		// Narrowing can take exits from the boxes that this pass has already kept.
		if !narrowed {
			return open, next, true
		}
		boxes = open
	}
}

// countExits returns the number of exits of the box and the last of them, or reports that the box is refuted.
// If the budget runs out, the results have no meaning, so the caller must check shouldPrune.
func (s *search) countExits(b box) (exits int, exit *side, refuted bool) {
	for i := range b {
		side := &b[i]
		if !s.m.spend(1 + len(side.in)/wordsPerStep) {
			break
		}
		if !s.state[side.key].intersects(side.in) {
			return 0, nil, true
		}
		if s.state[side.key].intersects(side.out) {
			exits++
			exit = side
		}
	}
	return exits, exit, false
}

// minimalPointEscapes reports whether the minimal point is outside the box because it omits a label that the
// box requires. It ignores the values of the other labels, so false does not mean that the point is inside.
func (s *search) minimalPointEscapes(b box) bool {
	i := slices.IndexFunc(b, func(d side) bool { return d.out.has(absent) && s.state[d.key].has(absent) })
	escapes := i >= 0

	sidesChecked := len(b)
	if escapes {
		sidesChecked = i
	}
	s.m.spend(1 + sidesChecked/sidesPerStep)
	return escapes
}

// branch tries each exit from a box. After an exit has been searched, the state is narrowed to
// exclude it, so no point is visited twice.
func (s *search) branch(b box, open []int32) {
	for _, exit := range s.orderExits(b) {
		trailLength := len(s.trail)
		labels := s.labels

		// Search the nodes that leave the box through this exit.
		s.depth++
		s.removeAtoms(exit.key, exit.in)
		s.solve(open)
		s.depth--
		s.undo(trailLength, labels)
		if s.shouldPrune() {
			return
		}

		// For the later exits, keep only the nodes that are inside the box on this side.
		s.removeAtoms(exit.key, exit.out)
	}
}

// orderExits returns the exits of a box. Exits that need no additional label come first, because they lead to
// smaller witnesses.
//
// As a precondition, minimalPointEscapes(b) must be false: b requires no label that the state can omit.
func (s *search) orderExits(b box) []*side {
	var sameLabels, moreLabels []*side
	for i := range b {
		side := &b[i]
		state := s.state[side.key]
		if !state.intersects(side.out) {
			continue // not an exit
		}

		// By the precondition, omitting an optional label keeps a node inside the box on this side. To take
		// this exit, the node must add the label.
		if state.has(absent) {
			moreLabels = append(moreLabels, side)
		} else {
			sameLabels = append(sameLabels, side)
		}
	}
	return slices.Concat(sameLabels, moreLabels)
}

// change records a key's previous state so that undo can restore it.
type change struct {
	key, copiedAt int32
	state         atomSet
}

// notCopied is the copiedAt of a set of the initial state, which no depth may modify in place.
const notCopied = -1

// removeAtoms narrows the state of a key, and counts the key in s.labels if that makes its label required.
func (s *search) removeAtoms(key int32, removed atomSet) {
	state := s.state[key]
	s.m.spend(1 + len(state)/wordsPerStep)

	// Copy the set the first time that this depth changes it.
	if s.copiedAt[key] != s.depth {
		s.trail = append(s.trail, change{key, s.copiedAt[key], state})
		state = slices.Clone(state)
		s.state[key] = state
		s.copiedAt[key] = s.depth
	}

	wasOptional := state.has(absent)
	state.remove(removed)
	if wasOptional && !state.has(absent) {
		s.labels++
	}
}

// undo restores the state to what it was when the trail had the given length.
func (s *search) undo(trailLength, labels int) {
	for _, c := range slices.Backward(s.trail[trailLength:]) {
		s.state[c.key] = c.state
		s.copiedAt[c.key] = c.copiedAt
	}
	s.trail = s.trail[:trailLength]
	s.labels = labels
}
