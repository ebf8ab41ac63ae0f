package reconcile

import (
	"context"
	"time"

	"golang.org/x/time/rate"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlreconcile "sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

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

// try gives the release itself where a touch would change what is derived of it: a dry run
// tells, of which nothing is stored. Or it says when to come again for that.
func (t *toucher) try(ctx context.Context, req ctrlreconcile.Request, release *lineage.Object) ([]*lineage.Object, time.Duration, error) {
	if !t.adopt.mayDiffer(release) {
		t.trials.forget(req)
		return nil, 0, nil
	}
	if wait := t.trials.turn(req); wait > 0 {
		return nil, wait, nil
	}
	touched, err := t.touch(ctx, release, client.DryRunAll)
	if err != nil || same(release, touched) {
		return nil, 0, err
	}
	return []*lineage.Object{release}, 0, nil
}

// same says whether a touch has changed neither what the release bears of its class nor its
// spec, by the generation. One that is gone is the same.
func same(release *lineage.Object, touched *metav1.PartialObjectMetadata) bool {
	before, after := policy.ReadDerived(release.Labels, release.Annotations), policy.ReadDerived(touched.Labels, touched.Annotations)
	return touched.UID == "" || before.Class == after.Class && before.Source == after.Source && release.Release.Generation == touched.Generation
}
