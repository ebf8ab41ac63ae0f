package inflight

import (
	"errors"
	"testing"
	"time"
)

func TestTenantQuotas_LimitOnlyTheTenantThatUsesThem(t *testing.T) {
	limiter := NewLimiter(16, 8, time.Second)
	acquire := func(namespace string, bytes int64) (*Request, error) {
		r := limiter.Begin()
		r.memory.bytes = bytes
		return r, r.AcquireSlot(t.Context(), namespace)
	}
	first, err := acquire("tenant-a", 5) // a request that is alone may exceed the quota of 4
	if err != nil {
		t.Fatal(err)
	}
	if _, err := acquire("tenant-a-b", 1); !errors.Is(err, ErrTenantQuota) {
		t.Errorf("got %v for a subtenant, want ErrTenantQuota", err)
	}
	other, err := acquire("tenant-b", 1)
	if err != nil {
		t.Fatalf("another tenant: %v", err)
	}
	first.ReleaseSlot()
	other.ReleaseSlot()
	if q := limiter.quotas; len(q.usages)+len(q.slots) != 0 {
		t.Errorf("usage remains after all requests ended: %+v", q)
	}
}
