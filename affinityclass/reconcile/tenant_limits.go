package reconcile

import (
	"time"

	"golang.org/x/time/rate"
	ctrlreconcile "sigs.k8s.io/controller-runtime/pkg/reconcile"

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

// trialsPerSecond is how fast releases are tried that may need no touch. They have a pace of
// their own: those that need one do not wait for them.
const trialsPerSecond = 5

// trials gives releases their turns to be tried: one to each tenant in a round, so that very
// many releases of some leave the others theirs, and to those of a tenant in the order in which
// they ask.
type trials struct {
	pace   *rate.Limiter
	round  []string         // tenants whose releases wait, the next first
	lines  map[string]*line // by tenant
	places map[ctrlreconcile.Request]*place
}

// line is the releases of one tenant that wait, and how many went before them.
type line struct {
	waiting []ctrlreconcile.Request
	before  int
}

// place is where a release stands in its line, counted from the first that ever did.
type place struct {
	number int
	given  bool // its turn
}

func newTrials() trials {
	return trials{rate.NewLimiter(trialsPerSecond, trialsPerSecond), nil, map[string]*line{}, map[ctrlreconcile.Request]*place{}}
}

// turn is how long a release has to wait before it asks again; 0: it has its turn.
func (t *trials) turn(req ctrlreconcile.Request) time.Duration {
	tenant := tenantv1.Top(req.Namespace)
	stands, waits := t.places[req]
	if !waits {
		stands = t.join(tenant, req)
	}
	for len(t.round) > 0 && t.pace.Allow() {
		for len(t.round) > 0 && !t.next() { // who has left its line has no turn
		}
	}
	if stands.given {
		t.forget(req)
		return 0
	}
	return time.Duration((stands.number-t.lines[tenant].before+1)*len(t.round)) * time.Second / trialsPerSecond
}

func (t *trials) join(tenant string, req ctrlreconcile.Request) *place {
	l := t.lines[tenant]
	if l == nil {
		l = &line{}
		t.lines[tenant], t.round = l, append(t.round, tenant)
	}
	stands := &place{number: l.before + len(l.waiting)}
	l.waiting, t.places[req] = append(l.waiting, req), stands
	return stands
}

// next gives the next turn, unless who stands there has left the line.
func (t *trials) next() bool {
	tenant := t.round[0]
	l := t.lines[tenant]
	stands, waits := t.places[l.waiting[0]]
	if waits = waits && stands.number == l.before; waits { // else it has come again, and stands further back
		stands.given = true
	}
	l.waiting, l.before = l.waiting[1:], l.before+1
	if t.round = t.round[1:]; len(l.waiting) > 0 {
		t.round = append(t.round, tenant)
	} else {
		delete(t.lines, tenant)
	}
	return waits
}

func (t *trials) forget(req ctrlreconcile.Request) { delete(t.places, req) }
