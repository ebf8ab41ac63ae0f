package inflight

import (
	"context"
	"sync"
)

// tenantQuotas limits the memory and concurrency of one tenant's requests, so that its slow owner
// lookups do not starve other tenants. A tenant may use half of the slots, a quarter of the memory
// for its large requests, and another quarter for its small ones.
type tenantQuotas struct {
	maxBytes int64         // per tenant, for small and for large requests each
	slots    chan struct{} // shared by all tenants

	mu     sync.Mutex
	usages map[string]*tenantUsage // only tenants with requests in flight
}

type tenantUsage struct {
	tenant                 string
	smallBytes, largeBytes int64
	slots                  chan struct{}
}

func newTenantQuotas(totalBytes int64, totalSlots int) *tenantQuotas {
	return &tenantQuotas{maxBytes: totalBytes / 4, slots: make(chan struct{}, totalSlots), usages: map[string]*tenantUsage{}}
}

// bytesFor returns the counter that r is charged to.
func (u *tenantUsage) bytesFor(r *reservation) *int64 {
	if r.small {
		return &u.smallBytes
	}
	return &u.largeBytes
}

// acquire charges r to the tenant and waits for a slot until ctx ends. r must not grow afterwards.
func (q *tenantQuotas) acquire(ctx context.Context, tenant string, r *reservation) (*tenantUsage, error) {
	usage := q.charge(tenant, r)
	if usage == nil {
		return nil, ErrTenantQuota
	}

	// Take the tenant's slot first, so that a request holds no shared slot while it waits for its own tenant.
	if !takeSlot(ctx, usage.slots) {
		q.refund(usage, r)
		return nil, ErrNoSlot
	}
	if !takeSlot(ctx, q.slots) {
		<-usage.slots
		q.refund(usage, r)
		return nil, ErrNoSlot
	}
	return usage, nil
}

// release undoes a successful acquire.
func (q *tenantQuotas) release(usage *tenantUsage, r *reservation) {
	<-q.slots
	<-usage.slots
	q.refund(usage, r)
}

func takeSlot(ctx context.Context, slots chan<- struct{}) bool {
	select { // take a free slot even if ctx has ended
	case slots <- struct{}{}:
		return true
	default:
	}
	select {
	case slots <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// charge adds r to the tenant's usage, or returns nil if that would exceed the quota. A request
// that is alone may exceed it, because it could otherwise never be evaluated.
func (q *tenantQuotas) charge(tenant string, r *reservation) *tenantUsage {
	q.mu.Lock()
	defer q.mu.Unlock()
	usage := q.usages[tenant]
	if usage == nil {
		halfOfSlots := (cap(q.slots) + 1) / 2 // rounded up, so that a single slot can be used
		usage = &tenantUsage{tenant: tenant, slots: make(chan struct{}, halfOfSlots)}
		q.usages[tenant] = usage
	}

	used := usage.bytesFor(r)
	if *used > 0 && *used+r.bytes > q.maxBytes {
		return nil
	}
	*used += r.bytes
	return usage
}

// refund undoes charge, and removes the entry of a tenant that has no request left.
func (q *tenantQuotas) refund(usage *tenantUsage, r *reservation) {
	q.mu.Lock()
	defer q.mu.Unlock()

	*usage.bytesFor(r) -= r.bytes
	if usage.smallBytes+usage.largeBytes == 0 {
		delete(q.usages, usage.tenant)
	}
}
