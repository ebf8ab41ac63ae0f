package reconcile

import (
	"time"

	"golang.org/x/time/rate"
	ctrlreconcile "sigs.k8s.io/controller-runtime/pkg/reconcile"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// tenantTouchesPerSecond is how many touches a second the releases of one tenant have, in all its namespaces:
// whoever changes a class again and again leaves the others their turns.
const tenantTouchesPerSecond = 2

// maxTenantQuotas is how many tenants' shares are remembered; then all begin anew.
const maxTenantQuotas = 4096

// tenantQuotas are by tenant, and of the one goroutine that reconciles.
type tenantQuotas map[string]*tenantQuota

// tenantQuota is what the releases of a tenant may take: touches, and a fifth of the goroutine's time,
// since their tenant can make their admission slow.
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

// exhausted says that no time is left just now.
func (s *tenantQuota) exhausted() bool { return s.workTime.Tokens() <= 0 }

// chargeSince counts the time since a moment.
func (s *tenantQuota) chargeSince(since time.Time) {
	for left := time.Since(since).Microseconds(); left > 0; left -= workMicrosBurst {
		s.workTime.ReserveN(time.Now(), int(min(left, workMicrosBurst)))
	}
}

// dryRunsPerSecond is how fast releases are tried that may need no touch. They have a pace of
// their own: those that need one do not wait for them.
const dryRunsPerSecond = 5

// dryRunQueue gives releases their turns to be tried: one to each tenant in a round, so that very
// many releases of some leave the others theirs, and to those of a tenant in the order in which
// they ask.
type dryRunQueue struct {
	limiter *rate.Limiter
	tenants []string                // tenants whose releases wait, the next first
	queues  map[string]*tenantQueue // by tenant
	tickets map[ctrlreconcile.Request]*ticket
}

// tenantQueue is the releases of one tenant that wait, and how many went before them.
type tenantQueue struct {
	waiting []ctrlreconcile.Request
	served  int
}

// ticket is where a release stands in its line, counted from the first that ever did.
type ticket struct {
	number  int
	granted bool // its turn
}

func newDryRunQueue() dryRunQueue {
	return dryRunQueue{rate.NewLimiter(dryRunsPerSecond, dryRunsPerSecond), nil, map[string]*tenantQueue{}, map[ctrlreconcile.Request]*ticket{}}
}

// acquire is how long a release has to wait before it asks again; 0: it has its turn.
func (q *dryRunQueue) acquire(req ctrlreconcile.Request) time.Duration {
	tenant := tenantv1.Top(req.Namespace)
	own, queued := q.tickets[req]
	if !queued {
		own = q.enqueue(tenant, req)
	}
	for len(q.tenants) > 0 && q.limiter.Allow() {
		for len(q.tenants) > 0 && !q.grantNext() { // who has left its line has no turn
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

// grantNext gives the next turn, unless who stands there has left the line.
func (q *dryRunQueue) grantNext() bool {
	tenant := q.tenants[0]
	l := q.queues[tenant]
	own, queued := q.tickets[l.waiting[0]]
	if queued = queued && own.number == l.served; queued { // else it has come again, and own further back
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
