package placement_test

import (
	"slices"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// If Assured is true, the Pod must fit after any number of the others were placed in any order on
// any nodes.
func TestAssured_HoldsForEveryOrder(t *testing.T) {
	assured, unsure := 0, 0
	forEachDrainScenario(t, func(d *drainScenario) {
		s, requests := d.before(), d.requests(t)
		for i, r := range requests {
			others := slices.Delete(slices.Clone(requests), i, i+1)
			if !s.Drain("n0", d.keys()).Assured(r, others) {
				unsure++
				continue
			}
			assured++
			for range 5 {
				o := s.Drain("n0", d.keys())
				d.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
				for _, other := range others[:d.IntN(len(others)+1)] {
					if free := o.Preview(other, placement.Options{}).Candidates; len(free) > 0 {
						o.Place(other, free[d.IntN(len(free))].Node)
					}
				}
				if p := o.Preview(r, placement.Options{}); len(p.Candidates) == 0 {
					t.Errorf("%s was assured of a node and has none: %s", r.Object.Name, p.Aggregate())
				}
			}
		}
	})
	t.Logf("%d assured, %d unsure", assured, unsure)
	if assured < 300 || unsure < 300 {
		t.Errorf("%d assured, %d unsure: the generated cases are too simple", assured, unsure)
	}
}
