package reconcile

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// enableAdoption gives the cluster's Children an Adoption with the given policy.
func enableAdoption(c *cluster, now *policy.Snapshot) {
	all := func() []*lineage.Object {
		var found []*lineage.Object
		for _, release := range c.releases {
			found = append(found, release)
		}
		return found
	}
	c.children.Adopt = &Adoption{All: all, In: func([]string) []*lineage.Object { return all() }, Policy: func() *policy.Snapshot { return now }}
}

func releaseWithClass(drawn, class string) *lineage.Object {
	object := release(drawn)
	object.Release.Class = class
	return object
}

func dc1() *policy.Snapshot {
	class := &v1alpha1.AffinityClass{}
	class.Name, class.Spec.NodeSelector = "dc1", map[string]string{"zone": "dc1"}
	return policy.New(class)
}

func TestAdoption_StartEnqueuesUnderivedReleases(t *testing.T) {
	c, _ := newCluster("shop/web dc1")
	c.releases[web.NamespacedName] = releaseWithClass("shop/web", "dc1")
	enableAdoption(c, dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Deny}))
	q := newQueue(t)
	if err := c.children.start(t.Context(), q); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"shop/web"}, drainQueue(q)); diff != "" {
		t.Errorf("enqueued (-want +got):\n%s", diff)
	}
}

func TestAdoption_TouchesUnderivedRelease(t *testing.T) {
	governed := policy.Namespace{Mode: policy.Deny}
	for _, tt := range []struct {
		name    string
		policy  *policy.Snapshot
		release *lineage.Object
		touches int
		again   time.Duration
	}{
		{"in a governed namespace", dc1().WithNamespace("shop", governed), releaseWithClass("shop/web", "dc1"), 1, time.Second},
		{"in an ungoverned namespace", dc1(), releaseWithClass("shop/web", "dc1"), 0, 0},
		{"the class does not exist yet", policy.New().WithNamespace("shop", governed), releaseWithClass("shop/web", "dc1"), 0, underivedInterval},
		{"the release names no class", dc1().WithNamespace("shop", governed), release("shop/web"), 0, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, _ := newCluster()
			c.ignoreTouches = true
			c.releases[web.NamespacedName] = tt.release
			enableAdoption(c, tt.policy)
			result, err := c.children.newResyncReconciler(c).Reconcile(t.Context(), web)
			if err != nil || len(c.patches) != tt.touches || result.RequeueAfter != tt.again {
				t.Errorf("%d touches, requeue after %s, %v", len(c.patches), result.RequeueAfter, err)
			}
		})
	}
}

func TestAdoption_CapsRetryDelay(t *testing.T) {
	c, _ := newCluster()
	c.ignoreTouches = true
	c.releases[web.NamespacedName] = releaseWithClass("shop/web", "dc1")
	enableAdoption(c, dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Deny}))
	reconciler := c.children.newResyncReconciler(c)
	for range 12 {
		result, err := reconciler.Reconcile(t.Context(), web)
		if err != nil || result.RequeueAfter > underivedInterval || result.RequeueAfter == 0 {
			t.Fatalf("requeue after %s, %v", result.RequeueAfter, err)
		}
	}
}

func TestAdoption_FindsConfigMapClassWithDryRun(t *testing.T) {
	for class, touches := range map[string]int{"": 0, "dc1": 1} {
		c, _ := newCluster()
		c.ignoreTouches, c.valuesFromClass = true, class
		object := release("shop/web")
		object.Release.TakesFrom = []string{"ConfigMap"}
		c.releases[web.NamespacedName] = object
		enableAdoption(c, dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Deny}))
		result, err := c.children.newResyncReconciler(c).Reconcile(t.Context(), web)
		if err != nil || len(c.patches) != touches || result.RequeueAfter != valuesFromInterval {
			t.Errorf("class %q: %d touches, requeue after %s, %v", class, len(c.patches), result.RequeueAfter, err)
		}
	}
}

func TestAdoption_SkipsValuesFromKindsThatAreNotRead(t *testing.T) {
	c, _ := newCluster()
	object := release("shop/web")
	object.Release.TakesFrom = []string{"Secret"}
	c.releases[web.NamespacedName], c.valuesFromClass = object, "dc1"
	enableAdoption(c, dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Deny}))
	result, err := c.children.newResyncReconciler(c).Reconcile(t.Context(), web)
	if err != nil || c.dryRuns != 0 || result.RequeueAfter != 0 {
		t.Errorf("%d dry runs, requeue after %s, %v", c.dryRuns, result.RequeueAfter, err)
	}
}

// A child with a stale class is touched at once, however many releases wait for a dry run. Each of
// those still gets its dry run.
func TestAdoption_DryRunsDoNotDelayTouches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const many = 100
		c, _ := newCluster("shop/web dc2", "shop/web-db dc1 <web")
		for i := range many {
			object := release(fmt.Sprintf("r%d/app", i))
			object.Release.TakesFrom = []string{"ConfigMap"}
			c.releases[object.NamespacedName()] = object
		}
		now := dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Deny})
		for i := range many {
			now = now.WithNamespace(fmt.Sprintf("r%d", i), policy.Namespace{Mode: policy.Deny})
		}
		enableAdoption(c, now)
		start, reconciler := time.Now(), c.children.newResyncReconciler(c)
		var last time.Duration
		again := map[types.NamespacedName]time.Duration{}
		for name := range c.releases {
			if name.Namespace == "shop" {
				continue
			}
			result, err := reconciler.Reconcile(t.Context(), request(name))
			if err != nil {
				t.Fatal(err)
			}
			last, again[name] = max(last, result.RequeueAfter%valuesFromInterval), result.RequeueAfter
		}
		if _, err := reconciler.Reconcile(t.Context(), web); err != nil || len(c.patches) != 1 || time.Since(start) != 0 {
			t.Errorf("%d touches after %s, %v", len(c.patches), time.Since(start), err)
		}
		if want := (many - dryRunsPerSecond) * time.Second / dryRunsPerSecond; last != want {
			t.Errorf("the last dry run is in %s, want %s", last, want)
		}
		var all sync.WaitGroup
		var one sync.Mutex // the controller has a single worker
		for name, after := range again {
			all.Go(func() {
				for after < valuesFromInterval {
					time.Sleep(after)
					one.Lock()
					result, err := reconciler.Reconcile(t.Context(), request(name))
					one.Unlock()
					if after = result.RequeueAfter; err != nil {
						t.Error(err)
					}
				}
			})
		}
		all.Wait()
		if took := time.Since(start); took > last+time.Second || c.dryRuns != many {
			t.Errorf("%d of %d were tried in %s", c.dryRuns, many, took)
		}
	})
}

// A new delivery entry for a chart applies to releases that already have their class.
func TestAdoption_AppliesChangedDelivery(t *testing.T) {
	traefik := delivery.Config{Deliveries: []delivery.ForChart{{Chart: "traefik", Delivery: delivery.Delivery{Form: delivery.PostRenderer}}}}
	for _, tt := range []struct {
		name             string
		config           delivery.Config
		changed          int64
		dryRuns, touches int
	}{
		{"unchanged", delivery.Config{}, 1, 0, 0},
		{"changed", traefik, 1, 1, 1},
		{"changed, with no effect on the release", traefik, 0, 1, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, _ := newCluster("shop/web dc1")
			object := c.releases[web.NamespacedName]
			object.Release.Chart, object.Release.Given = "traefik", true
			c.ignoreTouches, c.changed = true, tt.changed
			enableAdoption(c, dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Deny}))
			c.children.Adopt.Deliveries = tt.config
			q := newQueue(t)
			if err := c.children.start(t.Context(), q); err != nil || (len(drainQueue(q)) > 0) != (tt.dryRuns > 0) {
				t.Errorf("start enqueued %s, %v", drainQueue(q), err)
			}
			if _, err := c.children.newResyncReconciler(c).Reconcile(t.Context(), web); err != nil || c.dryRuns != tt.dryRuns || len(c.patches) != tt.touches {
				t.Errorf("%d dry runs, %d touches, %v", c.dryRuns, len(c.patches), err)
			}
		})
	}
}

// The release's Pods are denied until the ConfigMap exists.
func TestAdoption_RetriesUnresolvedClassSoon(t *testing.T) {
	c, _ := newCluster()
	object := release("shop/web")
	object.Annotations = map[string]string{policy.SourceAnnotation: string(policy.FromValuesFrom)}
	c.releases[web.NamespacedName] = object
	enableAdoption(c, dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Deny}))
	result, err := c.children.newResyncReconciler(c).Reconcile(t.Context(), web)
	if err != nil || c.dryRuns != 1 || len(c.patches) != 0 || result.RequeueAfter != unresolvedInterval {
		t.Errorf("%d dry runs, %d touches, requeue after %s, %v", c.dryRuns, len(c.patches), result.RequeueAfter, err)
	}
}

func TestAdoption_FollowsInjectionAndInstalledChart(t *testing.T) {
	redis := delivery.Config{Deliveries: []delivery.ForChart{{Chart: "redis", Delivery: delivery.Delivery{Form: delivery.Pod}}}}
	for _, tt := range []struct {
		name    string
		inject  bool
		release lineage.Release
		record  string
		touches int
	}{
		{"injection needs no values", true, lineage.Release{}, "", 0},
		{"a release keeps its values", true, lineage.Release{Given: true}, "", 0},
		{"the schema rejects the values", true, lineage.Release{Given: true, Closed: true}, "", 1},
		{"injection was turned off", false, lineage.Release{}, "", 1},
		{"Helm will create the target", false, lineage.Release{TargetNamespace: "new", CreatesNamespace: true}, "", 0},
		{"the target is missing", true, lineage.Release{TargetNamespace: "new"}, "", 1},
		{"the status names a configured chart", false, lineage.Release{Given: true, InstalledChart: "redis"}, "", 1},
		{"the name is not recorded yet", true, lineage.Release{InstalledChart: "redis"}, "", 1},
		{"the name is recorded", false, lineage.Release{}, `{"chart":"redis"}`, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, _ := newCluster("shop/web dc1")
			object := c.releases[web.NamespacedName]
			object.Release, object.Annotations[delivery.RecordAnnotation] = &tt.release, tt.record
			c.ignoreTouches, c.changed = true, 1
			scope := policy.Scope{AllMode: policy.Warn, PlatformInject: true}
			enableAdoption(c, dc1().WithScope(scope).WithNamespace("shop", policy.Namespace{Mode: policy.Deny, Inject: tt.inject}))
			c.children.Adopt.Deliveries = redis
			if _, err := c.children.newResyncReconciler(c).Reconcile(t.Context(), web); err != nil || c.dryRuns != tt.touches || len(c.patches) != tt.touches {
				t.Errorf("%d dry runs, %d touches, %v", c.dryRuns, len(c.patches), err)
			}
		})
	}
}
