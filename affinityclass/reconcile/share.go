package reconcile

import (
	"time"

	"golang.org/x/time/rate"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// ofTenant is how many touches a second the releases of one tenant have, in all its namespaces:
// whoever changes a class again and again leaves the others their turns.
const ofTenant = 2

// sharesKept is how many tenants' shares are remembered; then all begin anew.
const sharesKept = 4096

// shares are by tenant, and of the one goroutine that reconciles.
type shares map[string]*share

// share is what the releases of a tenant may take: touches, and a fifth of the goroutine's time,
// since their tenant can make their admission slow.
type share struct{ touches, busy *rate.Limiter }

func (s shares) of(namespace string) *share {
	tenant := tenantv1.Top(namespace)
	if found, ok := s[tenant]; ok {
		return found
	}
	if len(s) >= sharesKept {
		clear(s)
	}
	s[tenant] = &share{rate.NewLimiter(ofTenant, touchesAtOnce), newBusy()}
	return s[tenant]
}

// spent says that no time is left just now.
func (s *share) spent() bool { return s.busy.Tokens() <= 0 }

// take counts the time since a moment.
func (s *share) take(since time.Time) {
	for left := time.Since(since).Microseconds(); left > 0; left -= recordingBurst {
		s.busy.ReserveN(time.Now(), int(min(left, recordingBurst)))
	}
}
