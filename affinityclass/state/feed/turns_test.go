package feed

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// Changes wait for all who read, and who comes to read after them for the changes.
func TestOneTenantHoldsTheSnapshotHalfOfTheTimeAtMost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := feedByHand(state.TagsOnly)
		for _, kind := range Placed() {
			if err := f.kinds[kind].Replace(nil, "1"); err != nil {
				t.Fatal(err)
			}
		}
		const costly = 100 * time.Millisecond
		places := NewPlaces(f.state, f.Watch, nil)
		ctx, end := context.WithTimeout(t.Context(), 29*costly)
		defer end()
		var all sync.WaitGroup
		var reads atomic.Int32
		for i := range 100 {
			all.Go(func() {
				places.ReadFor(ctx.Done(), fmt.Sprint("tenant-loud-", i), func(*placement.Snapshot) { reads.Add(1); time.Sleep(costly) })
			})
		}
		synctest.Wait()
		began := time.Now()
		for range 100 {
			if !places.ReadFor(ctx.Done(), "tenant-quiet", func(*placement.Snapshot) {}) || time.Since(began) > 0 {
				t.Fatalf("another waited for %s", time.Since(began))
			}
		}
		if all.Wait(); reads.Load() != 15 {
			t.Errorf("%d reads of %s in %s", reads.Load(), costly, time.Since(began))
		}
		time.Sleep(costly) // until its last turn has ended
	})
}
