package reconcile

import (
	"time"

	"golang.org/x/time/rate"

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
type tenantQuota struct {
	touches  *rate.Limiter // one token is one patch
	workTime *rate.Limiter // one token is one microsecond
}

func (s tenantQuotas) forNamespace(namespace string) *tenantQuota {
	tenant := tenantv1.Top(namespace)
	if found, ok := s[tenant]; ok {
		return found
	}

	if len(s) >= maxTenantQuotas {
		clear(s)
	}
	s[tenant] = &tenantQuota{touches: rate.NewLimiter(tenantTouchesPerSecond, touchBurst), workTime: newWorkTimeLimiter()}
	return s[tenant]
}

// exhausted reports whether the tenant has used up its time for now.
func (s *tenantQuota) exhausted() bool { return s.workTime.Tokens() <= 0 }

// chargeSince charges the time elapsed since the given moment to the tenant.
func (s *tenantQuota) chargeSince(since time.Time) {
	// The limiter rejects a reservation above its burst, so charge in parts.
	for left := time.Since(since).Microseconds(); left > 0; left -= workMicrosBurst {
		s.workTime.ReserveN(time.Now(), int(min(left, workMicrosBurst)))
	}
}
