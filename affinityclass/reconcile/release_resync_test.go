package reconcile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// cluster is a fake client that handles a touch like the webhook: a child gets its parent's class.
type cluster struct {
	client.Client
	mu              sync.Mutex
	releases        family
	children        *Children
	patches         []string
	dryRuns         int
	changed         int64  // how much a touch raises the generation
	err             error  // returned by every patch
	ignoreTouches   bool   // act like a replica with a stale cache
	valuesFromClass string // the class that valuesFrom names
	latency         time.Duration
}

func (c *cluster) Release(namespace, name string) (*lineage.Object, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.releases.Release(namespace, name)
}

func (c *cluster) Children(namespace, name string) []*lineage.Object {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.releases.Children(namespace, name)
}

func (c *cluster) Parents() []types.NamespacedName {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.releases.Parents()
}

func (c *cluster) Patch(_ context.Context, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	time.Sleep(c.latency)
	data, err := patch.Data(object)
	if err != nil {
		return err
	}
	if len((&client.PatchOptions{}).ApplyOptions(options).DryRun) > 0 {
		c.dryRuns++
		stored := c.releases[client.ObjectKeyFromObject(object)]
		object.SetUID("seen")
		object.SetLabels(map[string]string{policy.ClassLabel: stored.Labels[policy.ClassLabel]})
		object.SetAnnotations(stored.Annotations)
		object.SetGeneration(stored.Release.Generation + c.changed)
		if c.valuesFromClass != "" {
			object.SetLabels(map[string]string{policy.ClassLabel: c.valuesFromClass})
		}
		return c.err
	}
	kind := object.GetObjectKind().GroupVersionKind()
	c.patches = append(c.patches, string(patch.Type())+" "+kind.String()+" "+client.ObjectKeyFromObject(object).String()+" "+string(data))
	if c.err != nil || c.ignoreTouches {
		return c.err
	}
	c.admit(client.ObjectKeyFromObject(object))
	return nil
}

func (c *cluster) admit(name types.NamespacedName) {
	before := c.releases[name]
	parent, _ := lineage.FluxRelease(before)
	c.set(before, c.releases[parent].Labels[policy.ClassLabel])
}

// set changes the class of a release and reports the change to Children.
func (c *cluster) set(before *lineage.Object, class string) {
	after := *before
	after.Labels = maps.Clone(before.Labels)
	after.Labels[policy.ClassLabel] = class
	c.releases[types.NamespacedName{Namespace: after.Namespace, Name: after.Name}] = &after
	if c.children != nil {
		c.children.Changed(before, &after)
	}
}

// classes returns the class of each release, by name.
func (c *cluster) classes() map[string]string {
	c.mu.Lock()
	defer c.mu.Unlock()
	found := map[string]string{}
	for name, object := range c.releases {
		found[name.Name] = object.Labels[policy.ClassLabel]
	}
	return found
}

func newCluster(drawn ...string) (*cluster, *resyncReconciler) {
	c := &cluster{releases: newFamily(drawn...)}
	c.children = NewChildren(c)
	t := c.children.newResyncReconciler(c)
	t.now = func() time.Time { return time.Date(2026, 1, 2, 3, 4, 5, 6, time.FixedZone("", 3600)) }
	return c, t
}

var web = request(types.NamespacedName{Namespace: "shop", Name: "web"})

func TestResync_PatchesOneAnnotation(t *testing.T) {
	c, reconciler := newCluster("shop/web dc2", "shop/web-db dc1 <web", "shop/web-cache dc2 <web")
	if _, err := reconciler.Reconcile(t.Context(), web); err != nil {
		t.Fatal(err)
	}
	want := []string{`application/merge-patch+json helm.toolkit.fluxcd.io/v2, Kind=HelmRelease shop/web-db ` +
		`{"metadata":{"annotations":{"affinity.cozystack.io/resolve":"2026-01-02T02:04:05.000000006Z"}}}`}
	if diff := cmp.Diff(want, c.patches); diff != "" {
		t.Errorf("patches (-want +got):\n%s", diff)
	}
}

func TestResync_BacksOffWhileChildStaysStale(t *testing.T) {
	synctest.Test(t, backsOffWhileChildStaysStale)
}

func backsOffWhileChildStaysStale(t *testing.T) {
	c, reconciler := newCluster("shop/web dc2", "shop/web-db dc1 <web")
	c.ignoreTouches = true
	var pauses []time.Duration
	for range 11 {
		result, err := reconciler.Reconcile(t.Context(), web)
		if err != nil {
			t.Fatal(err)
		}
		pauses = append(pauses, result.RequeueAfter/time.Second)
		time.Sleep(result.RequeueAfter)
	}
	if diff := cmp.Diff([]time.Duration{1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 600}, pauses); diff != "" {
		t.Errorf("seconds until the next touch (-want +got):\n%s", diff)
	}
	c.ignoreTouches = false
	for _, want := range []time.Duration{600, 0} {
		if result, err := reconciler.Reconcile(t.Context(), web); err != nil || result.RequeueAfter != want*time.Second {
			t.Errorf("requeue after %s, want %d s (%v)", result.RequeueAfter, want, err)
		}
	}
	if touches := len(c.patches); touches != 12 {
		t.Errorf("%d touches, want 12", touches)
	}
	c.set(release("shop/web"), "dc1")
	if result, err := reconciler.Reconcile(t.Context(), web); err != nil || result.RequeueAfter != time.Second {
		t.Errorf("the backoff was not reset: %s, %v", result.RequeueAfter, err)
	}
}

func TestResync_ContinuesAfterFailedTouch(t *testing.T) {
	c, reconciler := newCluster("shop/web dc2", "shop/web-db dc1 <web", "shop/web-cache dc1 <web")
	c.err = errors.New("refused")
	if _, err := reconciler.Reconcile(t.Context(), web); !errors.Is(err, c.err) {
		t.Errorf("the error is %v", err)
	}
	if len(c.patches) != 2 {
		t.Errorf("%d touches, want 2", len(c.patches))
	}
}

func TestResync_RateLimitsTouches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, reconciler := newCluster("shop/web dc2")
		for i := range 100 {
			child := release(fmt.Sprintf("shop/web-%d dc1 <web", i))
			c.releases[types.NamespacedName{Namespace: child.Namespace, Name: child.Name}] = child
		}
		ctx, cancel := context.WithTimeout(t.Context(), 250*time.Millisecond)
		defer cancel()
		if _, err := reconciler.Reconcile(ctx, web); err != nil {
			t.Errorf("cancellation must not be an error: %v", err)
		}
		if touches := len(c.patches); touches < touchBurst || touches > touchBurst+4 {
			t.Errorf("%d touches in a quarter of a second", touches)
		}
	})
}

// A tenant that keeps changing the class of its releases must not use up all touches, even from
// several namespaces.
func TestResync_LimitsTouchesPerTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		drawn, loud := []string{"shop/web dc2", "shop/web-db dc1 <web"}, []string{"tenant-loud", "tenant-loud-a", "tenant-loud-a-b"}
		for _, namespace := range loud {
			drawn = append(drawn, namespace+"/web dc1")
			for i := range 10 {
				drawn = append(drawn, fmt.Sprintf("%s/web-%d dc1 <web", namespace, i))
			}
		}
		c, reconciler := newCluster(drawn...)
		const seconds = 30
		for i := range seconds * 4 {
			for _, namespace := range loud {
				changing := types.NamespacedName{Namespace: namespace, Name: "web"}
				c.set(c.releases[changing], fmt.Sprint("dc", 3+i))
				if _, err := reconciler.Reconcile(t.Context(), request(changing)); err != nil {
					t.Fatal(err)
				}
			}
			time.Sleep(time.Second / 4)
		}
		if touches := len(c.patches); touches > touchBurst+seconds*tenantTouchesPerSecond+1 {
			t.Errorf("%d touches for one tenant in %d s", touches, seconds)
		}
		began := time.Now()
		if _, err := reconciler.Reconcile(t.Context(), web); err != nil || c.classes()["web-db"] != "dc2" || time.Since(began) > 0 {
			t.Errorf("another tenant's child waited %s, and has class %s: %v", time.Since(began), c.classes()["web-db"], err)
		}
	})
}

// One goroutine serves all tenants, and a tenant can make the admission of its releases slow.
func TestResync_LimitsTimePerTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, reconciler := newCluster("shop/web dc2", "shop/web-db dc1 <web", "shop/web-cache dc1 <web")
		c.ignoreTouches, c.latency = true, 3*time.Second
		const all = 10 * time.Minute
		for began := time.Now(); time.Since(began) < all; time.Sleep(time.Second / 10) {
			if _, err := reconciler.Reconcile(t.Context(), web); err != nil {
				t.Fatal(err)
			}
		}
		if took := time.Duration(len(c.patches)) * c.latency; took > all/4 || took < all/6 {
			t.Errorf("one tenant had %s of %s", took, all)
		}
	})
}

// The leader propagates the root's class through a tree of releases, at the start and after a
// change.
func TestRun_PropagatesClassToDescendants(t *testing.T) {
	c, _ := newCluster("shop/web dc1 app", "shop/a <web", "shop/b <a", "shop/c <b", "shop/db dc9 app <web")
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		ended <- Run(ctx, Config{
			State: state.New(state.Options{}), Changes: &Changes{}, Client: c, Usage: NewUsage(), Children: c.children, Closed: emptyClosed(), Log: logr.Discard(),
		})
	}()
	waitForClasses(t, c, map[string]string{"web": "dc1", "a": "dc1", "b": "dc1", "c": "dc1", "db": "dc9"})
	c.mu.Lock()
	c.set(c.releases[web.NamespacedName], "dc2")
	c.mu.Unlock()
	waitForClasses(t, c, map[string]string{"web": "dc2", "a": "dc2", "b": "dc2", "c": "dc2", "db": "dc9"})
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func waitForClasses(t *testing.T, c *cluster, want map[string]string) {
	t.Helper()
	harness.Eventually(t, func() error {
		if diff := cmp.Diff(want, c.classes()); diff != "" {
			return fmt.Errorf("classes (-want +got):\n%s", diff)
		}
		return nil
	})
}
