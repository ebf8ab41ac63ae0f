package sequences_test

import (
	"math/rand/v2"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

func inMemorySteps() int { return draws.Size(4000, 1_000_000) }

// This test runs the same steps against the review code without an API server, which allows far more
// of them.
func TestSequences_InMemoryMatchesModel(t *testing.T) {
	number := draws.Seed(t)
	alone, err := newFakeCluster()
	if err != nil {
		t.Fatal(err)
	}
	real := world
	world = &platform.Platform{Client: alone}
	defer func() { world = real }()
	p := &sequence{ctx: t.Context(), dice: rand.New(rand.NewPCG(number, 0)), model: newModel(), seen: map[string]int{}}
	for taken := range inMemorySteps() {
		tried, err := p.step()
		p.tried = append(p.tried[max(0, len(p.tried)-12):], tried)
		for _, space := range spaces {
			if err == nil {
				err = alone.syncChildReleases(p.ctx, space)
			}
			p.model.syncChildReleases(space)
		}
		if err == nil {
			err = p.compare()
		}
		if err == nil {
			err = p.pods(pick(p.dice, spaces...))
		}
		if err != nil {
			t.Fatalf("step %d: %v\nafter\n%s", taken, err, p.last())
		}
		p.count()
	}
	t.Logf("%d steps: %v", inMemorySteps(), p.seen)
	if unseen := p.unseen(); len(unseen) > 0 {
		t.Errorf("nothing of this run was %q", unseen)
	}
}
