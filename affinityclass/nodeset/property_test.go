package nodeset

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"strconv"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// size returns the number of random pairs to check. It is larger under make test-large.
func size() int { return draws.Size(5000, 1_000_000) }

// Each result for a random pair of formulas is compared with a brute-force search over all relevant
// nodes.
func TestSubset_AgreesWithSchedulerMatcher(t *testing.T) {
	s, cases, start := draws.Seed(t), size(), time.Now()
	counts := map[string]int{}
	most := 0
	for i := range cases {
		d := generator{rand.New(rand.NewPCG(s, uint64(i))), 0}
		d.keys = one(d, 1, 2, 2, 2, 3)
		inner, outer := d.pair()
		answer, steps := decideCase(inner, outer)
		most = max(most, steps)
		counts[name(answer)]++
		if fault := check(answer, inner, outer); fault != "" {
			t.Fatalf("seed %d, case %d: %s\ngot %#v\ninner %s\nouter %s", s, i, fault, answer, show(inner), show(outer...))
		}
	}
	t.Logf("%d pairs in %s, seed %d: %v; at most %d of %d steps", cases, time.Since(start).Round(time.Second), s, counts, most, Budget)
	for _, kind := range []string{"Inside", "Outside"} {
		if counts[kind] < cases/5 {
			t.Errorf("only %d of %d are %s: the formulas no longer test both", counts[kind], cases, kind)
		}
	}
}

func decideCase(inner formula, outer []formula) (Answer, int) {
	m := &meter{left: Budget}
	answer := decideSubset(inner.set(), unionOfFormulas(outer).union, m)
	return answer, Budget - m.left
}

func unionOfFormulas(formulas []formula) Set {
	var sets []Set
	for _, f := range formulas {
		sets = append(sets, f.set())
	}
	return Union(sets...)
}

// check describes what is wrong with an answer, or returns "" if it is correct.
func check(answer Answer, inner formula, outer []formula) string {
	w := newWorld(append(outer, inner)...)
	in, out := newOracle(inner), newOracle(outer...)
	least := w.smallest(in, out)
	switch a := answer.(type) {
	case Inside:
		if least != none {
			return "some node is outside"
		}
	case Outside:
		switch {
		case least == none:
			return "no node is outside"
		case !w.isWitness(a.Witness, in, out):
			return "the witness shows nothing"
		case !valid(a.Witness):
			return "the witness is not a node that can be"
		case len(a.Witness.Labels) != least:
			return "the witness has not " + strconv.Itoa(least) + " labels"
		}
	default:
		return "undecided"
	}
	return ""
}

func valid(w Witness) bool {
	for key, value := range w.Labels {
		if !isLabelKey(key) || !isLabelValue(value) {
			return false
		}
	}
	return w.Name == "" || isNodeName(w.Name)
}

func show(formulas ...formula) string {
	text, err := json.Marshal(formulas)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// name returns the type name of an answer.
func name(answer Answer) string { return reflect.TypeOf(answer).Name() }
