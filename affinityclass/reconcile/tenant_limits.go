package reconcile

import (
	"time"

	"golang.org/x/time/rate"
	ctrlreconcile "sigs.k8s.io/controller-runtime/pkg/reconcile"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// This file limits, for each tenant, how often the controller patches ("touches") HelmReleases to
// refresh their AffinityClass.

// tenantTouchesPerSecond limits the touches of one top-level tenant across all its namespaces, so
// that a tenant that keeps changing classes cannot starve the others.
const tenantTouchesPerSecond = 2

// maxTenantQuotas limits the size of tenantQuotas. When it is reached, all quotas are reset.
const maxTenantQuotas = 4096

// tenantQuotas holds a quota for each top-level tenant. Only the reconciling goroutine uses it.
type tenantQuotas map[string]*tenantQuota

// tenantQuota limits a tenant's touches, and its share of the reconciler's time to one fifth,
// because a tenant can make the admission of its releases slow. Checking a quota never blocks,
// since one goroutine serves all tenants.
type tenantQuota struct{ touches, workTime *rate.Limiter }

func (s tenantQuotas) forNamespace(namespace string) *tenantQuota {
	tenant := tenantv1.Top(namespace)
	if found, ok := s[tenant]; ok {
		return found
	}
	if len(s) >= maxTenantQuotas {
		clear(s)
	}
	s[tenant] = &tenantQuota{rate.NewLimiter(tenantTouchesPerSecond, touchBurst), newWorkTimeLimiter()}
	return s[tenant]
}

// exhausted reports whether the tenant has used up its time for now.
func (s *tenantQuota) exhausted() bool { return s.workTime.Tokens() <= 0 }

// chargeSince charges the time elapsed since the given moment to the tenant.
func (s *tenantQuota) chargeSince(since time.Time) {
	for left := time.Since(since).Microseconds(); left > 0; left -= workMicrosBurst {
		s.workTime.ReserveN(time.Now(), int(min(left, workMicrosBurst)))
	}
}

// dryRunsPerSecond limits dry runs. It is separate from the limit on touches, so that releases
// known to need a touch do not wait for dry runs.
const dryRunsPerSecond = 5

// dryRunQueue shares the dry run rate limit among tenants, round-robin, and serves each tenant's
// releases in order. Unlike a fixed quota, it gives a lone tenant the full rate, and a tenant with
// many releases delays another by only one dry run per round.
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
	return dryRunQueue{rate.NewLimiter(dryRunsPerSecond, dryRunsPerSecond), nil, map[string]*tenantQueue{}, map[ctrlreconcile.Request]*ticket{}}
}

// acquire returns 0 if a release may do its dry run now. Otherwise it queues the release and
// returns how long to wait before calling again.
func (q *dryRunQueue) acquire(req ctrlreconcile.Request) time.Duration {
	tenant := tenantv1.Top(req.Namespace)
	own, queued := q.tickets[req]
	if !queued {
		own = q.enqueue(tenant, req)
	}
	for len(q.tenants) > 0 && q.limiter.Allow() {
		for len(q.tenants) > 0 && !q.grantNext() { // skip releases that have left the queue
		}
	}
	if own.granted {
		q.forget(req)
		return 0
	}
	return time.Duration((own.number-q.queues[tenant].served+1)*len(q.tenants)) * time.Second / dryRunsPerSecond
}

func (q *dryRunQueue) enqueue(tenant string, req ctrlreconcile.Request) *ticket {
	l := q.queues[tenant]
	if l == nil {
		l = &tenantQueue{}
		q.queues[tenant], q.tenants = l, append(q.tenants, tenant)
	}
	own := &ticket{number: l.served + len(l.waiting)}
	l.waiting, q.tickets[req] = append(l.waiting, req), own
	return own
}

// grantNext removes the next release from the queue and grants its dry run. It returns false if
// that release was no longer waiting.
func (q *dryRunQueue) grantNext() bool {
	tenant := q.tenants[0]
	l := q.queues[tenant]
	own, queued := q.tickets[l.waiting[0]]
	if queued = queued && own.number == l.served; queued { // a higher number means that it left and rejoined
		own.granted = true
	}
	l.waiting, l.served = l.waiting[1:], l.served+1
	if q.tenants = q.tenants[1:]; len(l.waiting) > 0 {
		q.tenants = append(q.tenants, tenant)
	} else {
		delete(q.queues, tenant)
	}
	return queued
}

func (q *dryRunQueue) forget(req ctrlreconcile.Request) { delete(q.tickets, req) }
