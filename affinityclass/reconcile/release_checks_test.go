package reconcile

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/client-go/tools/record"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

func (o singleRelease) Deploying(string) []*lineage.Object { return o.All() }
func (o singleRelease) All() []*lineage.Object             { return []*lineage.Object{o.release} }

// checkFixture reconciles one release. Namespaces shop and injected are governed.
type checkFixture struct {
	release    *lineage.Object
	violations []string
	err        error
	checks     int
	reconciler *checkReconciler
	recorder   *record.FakeRecorder
}

func newCheckFixture(release *lineage.Object) *checkFixture {
	f := &checkFixture{release: release, violations: []string{"violation"}, recorder: record.NewFakeRecorder(1)}
	now := dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Audit}).WithNamespace("injected", policy.Namespace{Inject: true})
	f.reconciler = newCheckReconciler(&ReleaseChecks{
		Releases: singleRelease{release}, Policy: func() *policy.Snapshot { return now },
		Violations: func(context.Context, *lineage.Object) ([]string, error) { f.checks++; return f.violations, f.err },
	}, f.recorder)
	return f
}

// reconcile returns the reason of the recorded Event, or "".
func (f *checkFixture) reconcile(t *testing.T) (string, time.Duration, error) {
	result, err := f.reconciler.Reconcile(t.Context(), request(f.release.NamespacedName()))
	select {
	case event := <-f.recorder.Events:
		return strings.Fields(event)[1], result.RequeueAfter, err
	default:
		return "", result.RequeueAfter, err
	}
}

func TestCheckReconciler_SelectsEvent(t *testing.T) {
	for _, tt := range []struct {
		name, release, form string
		ready               bool
		want                string
	}{
		{"ready", "shop/web dc1", "", true, TemplatesViolateClass},
		{"not ready", "shop/web dc1", "", false, ""},
		{"no class", "shop/web", "", true, ""},
		{"another cluster", "shop/web dc1 remote", "", true, ""},
		{"ungoverned", "flux/web dc1", "", true, ""},
		{"governed target", "flux/web dc1 ->shop", "", false, ClassNotDelivered},
		{"governed target with a form that needs admission", "flux/web dc1 ->shop", "postRenderer", false, ClassNotDelivered},
		{"governed target with delivery pod", "flux/web dc1 ->shop", "pod", false, ""},
		{"governed target with injection", "flux/web dc1 ->injected", "", false, ""},
		{"governed target with constraints set by hand", "flux/web dc1 ->shop", "none", true, TemplatesViolateClass},
	} {
		object := release(tt.release)
		object.Release.Ready, object.Annotations[delivery.FormAnnotation] = tt.ready, tt.form
		if got, _, err := newCheckFixture(object).reconcile(t); got != tt.want || err != nil {
			t.Errorf("%s: got Event %q, %v; want %q", tt.name, got, err, tt.want)
		}
	}
}

func TestCheckReconciler_RepeatsUntilFixed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newCheckFixture(release("shop/web dc1"))
		f.release.Release.Ready = true
		for _, step := range []struct {
			name   string
			do     func()
			event  string
			checks int
			again  time.Duration
		}{
			{"first check", func() {}, TemplatesViolateClass, 1, repeatInterval},
			{"status update", func() { time.Sleep(time.Minute) }, "", 1, repeatInterval - time.Minute},
			{"Event expires", func() { time.Sleep(repeatInterval) }, TemplatesViolateClass, 2, repeatInterval},
			{"failed read", func() {
				f.release.Annotations[delivery.FormAnnotation], f.violations, f.err = "pod", nil, errors.New("timeout")
			}, "", 3, 0},
			{"retry", func() { f.err = nil }, "", 4, 0},
			{"fixed", func() { time.Sleep(repeatInterval) }, "", 4, 0},
		} {
			step.do()
			if event, again, err := f.reconcile(t); event != step.event || f.checks != step.checks || again != step.again || !errors.Is(err, f.err) {
				t.Errorf("%s: Event %q after %d checks, requeued in %s, %v", step.name, event, f.checks, again, err)
			}
		}
	})
}
