package reconcile

import (
	"time"

	"golang.org/x/time/rate"
	ctrlreconcile "sigs.k8s.io/controller-runtime/pkg/reconcile"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// This file rate limits the dry runs that find out whether admission would change a HelmRelease.

// dryRunsPerSecond limits dry runs. It is separate from the limit on real patches, so that
// releases known to need one do not wait for dry runs.
const dryRunsPerSecond = 5

// dryRunQueue shares the dry run rate limit among tenants, round-robin, and serves each tenant's
// releases in order. Unlike a fixed quota, it gives a lone tenant the full rate, and a tenant with
// many releases delays another by only one dry run per round.
//
// For example, if tenant a has the releases a1, a2 and a3 waiting, and tenant b has b1, the dry runs are
// granted in the order a1, b1, a2, a3.
type dryRunQueue struct {
	limiter *rate.Limiter
	tenants []string                // tenants with waiting releases, in serving order
	queues  map[string]*tenantQueue // by tenant
	tickets map[ctrlreconcile.Request]*ticket
}

// tenantQueue holds the waiting releases of one tenant, and counts those already served.
type tenantQueue struct {
	waiting []ctrlreconcile.Request
	served  int
}

// ticket is a release's position in its tenantQueue, counting the releases already served.
type ticket struct {
	number  int
	granted bool // the release may do its dry run
}

func newDryRunQueue() dryRunQueue {
	return dryRunQueue{
		limiter: rate.NewLimiter(dryRunsPerSecond, dryRunsPerSecond),
		queues:  map[string]*tenantQueue{},
		tickets: map[ctrlreconcile.Request]*ticket{},
	}
}

// acquire returns 0 if a release may do its dry run now. Otherwise it queues the release and
// returns how long to wait before calling again.
func (q *dryRunQueue) acquire(req ctrlreconcile.Request) time.Duration {
	tenant := tenantv1.Top(req.Namespace)
	issued, queued := q.tickets[req]
	if !queued {
		issued = q.enqueue(tenant, req)
	}

	// Grant all the dry runs that the rate limit allows now, to whichever releases are next.
	for len(q.tenants) > 0 && q.limiter.Allow() {
		q.grantNext()
	}
	if issued.granted {
		q.forget(req)
		return 0
	}

	// Each round serves one release of every waiting tenant. The tenant has a queue, because this release is in it.
	releasesAhead := issued.number - q.queues[tenant].served
	rounds := releasesAhead + 1
	return time.Duration(rounds*len(q.tenants)) * time.Second / dryRunsPerSecond
}

func (q *dryRunQueue) enqueue(tenant string, req ctrlreconcile.Request) *ticket {
	releases := q.queues[tenant]
	if releases == nil {
		releases = &tenantQueue{}
		q.queues[tenant] = releases
		q.tenants = append(q.tenants, tenant)
	}

	issued := &ticket{number: releases.served + len(releases.waiting)}
	releases.waiting = append(releases.waiting, req)
	q.tickets[req] = issued
	return issued
}

// grantNext grants the dry run of the next release, if there is one. It skips the entries of releases that
// are no longer waiting.
func (q *dryRunQueue) grantNext() {
	for len(q.tenants) > 0 {
		req, number := q.pop()

		// A ticket with another number means that the release left the queue and rejoined it.
		if issued, queued := q.tickets[req]; queued && issued.number == number {
			issued.granted = true
			return
		}
	}
}

// pop removes the first entry of the first tenant, and returns it with its ticket number. The tenant moves
// to the back of the queue.
func (q *dryRunQueue) pop() (ctrlreconcile.Request, int) {
	tenant := q.tenants[0]
	q.tenants = q.tenants[1:]

	releases := q.queues[tenant]
	req, number := releases.waiting[0], releases.served
	releases.waiting = releases.waiting[1:]
	releases.served++

	if len(releases.waiting) > 0 {
		q.tenants = append(q.tenants, tenant)
	} else {
		delete(q.queues, tenant)
	}
	return req, number
}

// forget removes a release's ticket. Its entry stays in the tenant's queue until grantNext skips it.
func (q *dryRunQueue) forget(req ctrlreconcile.Request) { delete(q.tickets, req) }
