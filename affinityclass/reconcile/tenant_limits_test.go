package reconcile

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/types"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// While a class is awaited the Pods of its release are refused, so nobody is to wait for very
// many releases of other tenants. Nor does it help these to have more namespaces, or to change
// while they wait; and one that is alone has all the turns.
func TestManyReleasesToBeTriedLeaveOtherTenantsTheirTurns(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: makes 900,000 requests for a dry run")
	}
	for _, loud := range [][]string{{"loud"}, {"tenant-a", "tenant-a-b", "tenant-a-b-c"}, {"tenant-a", "tenant-b", "tenant-c", "tenant-d", "tenant-d-e"}} {
		synctest.Test(t, func(t *testing.T) {
			trials, taken, tenants := newDryRunQueue(), 0, map[string]bool{}
			const many, seconds = 5000, 60
			for second := range seconds {
				for i := range many {
					namespace := loud[i%len(loud)]
					tenants[tenantv1.Top(namespace)] = true
					if trials.acquire(request(types.NamespacedName{Namespace: namespace, Name: fmt.Sprint(i)})) == 0 {
						taken++
					}
				}
				time.Sleep(time.Second)
				if second == seconds/2 {
					for i := range many / 2 { // these are gone
						trials.forget(request(types.NamespacedName{Namespace: loud[i%len(loud)], Name: fmt.Sprint(i)}))
					}
				}
			}
			if most := (seconds + 1) * dryRunsPerSecond; taken > most || taken < most-3*dryRunsPerSecond {
				t.Errorf("%d releases were tried in %d s, wanted %d", taken, seconds, most)
			}
			waited := time.Duration(0)
			for wait := trials.acquire(web); wait > 0; wait = trials.acquire(web) {
				time.Sleep(wait)
				waited += wait
			}
			if round := time.Duration(len(tenants)+1) * time.Second / dryRunsPerSecond; waited > round {
				t.Errorf("another's release waited for %s beside %d tenants", waited, len(tenants))
			}
		})
	}
}

// Each comes again when it is told to, and finds its turn within a moment: nobody has to ask
// again and again.
func TestAReleaseIsToldWhenItsTurnIs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		trials, asked := newDryRunQueue(), 0
		const many = 500
		var all sync.WaitGroup
		var mu sync.Mutex
		began := time.Now()
		for i := range many {
			all.Go(func() {
				for wait := time.Duration(1); wait > 0; time.Sleep(wait) {
					mu.Lock()
					wait = trials.acquire(request(types.NamespacedName{Namespace: "loud", Name: fmt.Sprint(i)}))
					asked++
					mu.Unlock()
				}
			})
		}
		all.Wait()
		if took := time.Since(began); took > many*time.Second/dryRunsPerSecond || asked > 3*many {
			t.Errorf("%d releases took %s and %d questions", many, took, asked)
		}
	})
}

// Each place that it had left took a turn, so that the line grew for as long as it went on.
func TestAReleaseThatLeavesAndComesAgainMakesNoLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		trials := newDryRunQueue()
		for range 3000 {
			trials.forget(web)
			trials.acquire(web)
			time.Sleep(time.Second / 50)
		}
		if line := trials.queues["shop"]; line != nil && len(line.waiting) > 50 {
			t.Errorf("one release stands in %d places", len(line.waiting))
		}
	})
}
