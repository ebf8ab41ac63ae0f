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

// A release's Pods are denied while its class is unknown, so it must not wait behind thousands of
// other tenants' releases. Those tenants gain nothing from more namespaces or from changing
// releases. A lone tenant gets the full rate.
func TestDryRunQueue_IsFairBetweenTenants(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: makes 900,000 requests for a dry run")
	}
	for _, loud := range [][]string{{"loud"}, {"tenant-a", "tenant-a-b", "tenant-a-b-c"}, {"tenant-a", "tenant-b", "tenant-c", "tenant-d", "tenant-d-e"}} {
		synctest.Test(t, func(t *testing.T) {
			dryRuns, taken, tenants := newDryRunQueue(), 0, map[string]bool{}
			const many, seconds = 5000, 60
			for second := range seconds {
				for i := range many {
					namespace := loud[i%len(loud)]
					tenants[tenantv1.Top(namespace)] = true
					if dryRuns.acquire(request(types.NamespacedName{Namespace: namespace, Name: fmt.Sprint(i)})) == 0 {
						taken++
					}
				}
				time.Sleep(time.Second)
				if second == seconds/2 {
					for i := range many / 2 { // delete half of the releases
						dryRuns.forget(request(types.NamespacedName{Namespace: loud[i%len(loud)], Name: fmt.Sprint(i)}))
					}
				}
			}
			if most := (seconds + 1) * dryRunsPerSecond; taken > most || taken < most-3*dryRunsPerSecond {
				t.Errorf("%d releases were tried in %d s, wanted %d", taken, seconds, most)
			}
			waited := time.Duration(0)
			for wait := dryRuns.acquire(web); wait > 0; wait = dryRuns.acquire(web) {
				time.Sleep(wait)
				waited += wait
			}
			if round := time.Duration(len(tenants)+1) * time.Second / dryRunsPerSecond; waited > round {
				t.Errorf("another tenant's release waited for %s beside %d tenants", waited, len(tenants))
			}
		})
	}
}

// The returned delay is accurate, so a release needs only a few calls and does not poll.
func TestDryRunQueue_ReturnsAccurateDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dryRuns, asked := newDryRunQueue(), 0
		const many = 500
		var all sync.WaitGroup
		var mu sync.Mutex
		began := time.Now()
		for i := range many {
			all.Go(func() {
				for wait := time.Duration(1); wait > 0; time.Sleep(wait) {
					mu.Lock()
					wait = dryRuns.acquire(request(types.NamespacedName{Namespace: "loud", Name: fmt.Sprint(i)}))
					asked++
					mu.Unlock()
				}
			})
		}
		all.Wait()
		if took := time.Since(began); took > many*time.Second/dryRunsPerSecond || asked > 3*many {
			t.Errorf("%d releases took %s and %d calls", many, took, asked)
		}
	})
}

// Abandoned queue entries must not consume the rate limit, or the queue would grow without bound.
func TestDryRunQueue_RejoiningDoesNotGrowQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dryRuns := newDryRunQueue()
		for range 3000 {
			dryRuns.forget(web)
			dryRuns.acquire(web)
			time.Sleep(time.Second / 50)
		}
		if line := dryRuns.queues["shop"]; line != nil && len(line.waiting) > 50 {
			t.Errorf("one release has %d queue entries", len(line.waiting))
		}
	})
}
