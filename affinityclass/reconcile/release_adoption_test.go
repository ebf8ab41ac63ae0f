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

// enableAdoption has a cluster's releases derived by a policy that may change.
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

func TestWhoIsElectedLooksAtEveryReleaseThatIsNotDerived(t *testing.T) {
	c, _ := newCluster("shop/web dc1")
	c.releases[web.NamespacedName] = releaseWithClass("shop/web", "dc1")
	enableAdoption(c, dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Deny}))
	q := newQueue(t)
	if err := c.children.start(t.Context(), q); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"shop/web"}, drainQueue(q)); diff != "" {
		t.Errorf("looked at (-want +got):\n%s", diff)
	}
}

func TestAReleaseThatWasStoredUnaskedIsTouchedUntilItIsDerived(t *testing.T) {
	governed := policy.Namespace{Mode: policy.Deny}
	for _, tt := range []struct {
		name    string
		policy  *policy.Snapshot
		release *lineage.Object
		touches int
		again   time.Duration
	}{
		{"in a governed namespace", dc1().WithNamespace("shop", governed), releaseWithClass("shop/web", "dc1"), 1, time.Second},
		{"not elsewhere", dc1(), releaseWithClass("shop/web", "dc1"), 0, 0},
		{"not before its class is there", policy.New().WithNamespace("shop", governed), releaseWithClass("shop/web", "dc1"), 0, underivedInterval},
		{"nor one that names none", dc1().WithNamespace("shop", governed), release("shop/web"), 0, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, _ := newCluster()
			c.ignoreTouches = true
			c.releases[web.NamespacedName] = tt.release
			enableAdoption(c, tt.policy)
			result, err := c.children.newResyncReconciler(c).Reconcile(t.Context(), web)
			if err != nil || len(c.patches) != tt.touches || result.RequeueAfter != tt.again {
				t.Errorf("%d touches, the next look in %s, %v", len(c.patches), result.RequeueAfter, err)
			}
		})
	}
}

func TestWebhooksThatAreThereAgainAreNoticedSoon(t *testing.T) {
	c, _ := newCluster()
	c.ignoreTouches = true
	c.releases[web.NamespacedName] = releaseWithClass("shop/web", "dc1")
	enableAdoption(c, dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Deny}))
	toucher := c.children.newResyncReconciler(c)
	for range 12 {
		result, err := toucher.Reconcile(t.Context(), web)
		if err != nil || result.RequeueAfter > underivedInterval || result.RequeueAfter == 0 {
			t.Fatalf("the next look is in %s, %v", result.RequeueAfter, err)
		}
	}
}

func TestAClassInAConfigMapIsSeenWithoutAWrite(t *testing.T) {
	for class, touches := range map[string]int{"": 0, "dc1": 1} {
		c, _ := newCluster()
		c.ignoreTouches, c.valuesFromClass = true, class
		object := release("shop/web")
		object.Release.TakesFrom = []string{"ConfigMap"}
		c.releases[web.NamespacedName] = object
		enableAdoption(c, dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Deny}))
		result, err := c.children.newResyncReconciler(c).Reconcile(t.Context(), web)
		if err != nil || len(c.patches) != touches || result.RequeueAfter != valuesFromInterval {
			t.Errorf("class %q: %d touches, the next look in %s, %v", class, len(c.patches), result.RequeueAfter, err)
		}
	}
}

func TestAClassInWhatIsNotReadIsNotAskedFor(t *testing.T) {
	c, _ := newCluster()
	object := release("shop/web")
	object.Release.TakesFrom = []string{"Secret"}
	c.releases[web.NamespacedName], c.valuesFromClass = object, "dc1"
	enableAdoption(c, dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Deny}))
	result, err := c.children.newResyncReconciler(c).Reconcile(t.Context(), web)
	if err != nil || c.dryRuns != 0 || result.RequeueAfter != 0 {
		t.Errorf("%d trials, the next look in %s, %v", c.dryRuns, result.RequeueAfter, err)
	}
}

// However many releases may name a class in a ConfigMap, one that is to follow its parent is
// touched at once, and each of the others has its turn.
func TestTrialsHoldNobodyUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const many = 100
		c, _ := newCluster("shop/web dc2", "shop/web-db dc1 <web")
		for i := range many {
			object := release(fmt.Sprintf("r%d/app", i))
			object.Release.TakesFrom = []string{"ConfigMap"}
			c.releases[nameOf(object)] = object
		}
		now := dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Deny})
		for i := range many {
			now = now.WithNamespace(fmt.Sprintf("r%d", i), policy.Namespace{Mode: policy.Deny})
		}
		enableAdoption(c, now)
		start, toucher := time.Now(), c.children.newResyncReconciler(c)
		var last time.Duration
		again := map[types.NamespacedName]time.Duration{}
		for name := range c.releases {
			if name.Namespace == "shop" {
				continue
			}
			result, err := toucher.Reconcile(t.Context(), request(name))
			if err != nil {
				t.Fatal(err)
			}
			last, again[name] = max(last, result.RequeueAfter%valuesFromInterval), result.RequeueAfter
		}
		if _, err := toucher.Reconcile(t.Context(), web); err != nil || len(c.patches) != 1 || time.Since(start) != 0 {
			t.Errorf("%d touches after %s, %v", len(c.patches), time.Since(start), err)
		}
		if want := (many - dryRunsPerSecond) * time.Second / dryRunsPerSecond; last != want {
			t.Errorf("the last has its turn in %s, want %s", last, want)
		}
		var all sync.WaitGroup
		var one sync.Mutex // who reconciles
		for name, after := range again {
			all.Go(func() {
				for after < valuesFromInterval {
					time.Sleep(after)
					one.Lock()
					result, err := toucher.Reconcile(t.Context(), request(name))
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

// An entry for a chart reaches the releases that have their class already.
func TestAnotherDeliveryReachesWhatIsThere(t *testing.T) {
	traefik := delivery.Config{Deliveries: []delivery.ForChart{{Chart: "traefik", Delivery: delivery.Delivery{Form: delivery.PostRenderer}}}}
	for _, tt := range []struct {
		name            string
		config          delivery.Config
		changed         int64
		trials, touches int
	}{
		{"as it was", delivery.Config{}, 1, 0, 0},
		{"otherwise", traefik, 1, 1, 1},
		{"otherwise, and nothing comes of it", traefik, 0, 1, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, _ := newCluster("shop/web dc1")
			object := c.releases[web.NamespacedName]
			object.Release.Chart, object.Release.Given = "traefik", true
			c.ignoreTouches, c.changed = true, tt.changed
			enableAdoption(c, dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Deny}))
			c.children.Adopt.Deliveries = tt.config
			q := newQueue(t)
			if err := c.children.start(t.Context(), q); err != nil || (len(drainQueue(q)) > 0) != (tt.trials > 0) {
				t.Errorf("who is elected looks at %s, %v", drainQueue(q), err)
			}
			if _, err := c.children.newResyncReconciler(c).Reconcile(t.Context(), web); err != nil || c.dryRuns != tt.trials || len(c.patches) != tt.touches {
				t.Errorf("%d trials, %d touches, %v", c.dryRuns, len(c.patches), err)
			}
		})
	}
}

// Its Pods are refused until the ConfigMap is there.
func TestAReleaseThatAwaitsItsClassIsTriedOften(t *testing.T) {
	c, _ := newCluster()
	object := release("shop/web")
	object.Annotations = map[string]string{policy.SourceAnnotation: string(policy.Taken)}
	c.releases[web.NamespacedName] = object
	enableAdoption(c, dc1().WithNamespace("shop", policy.Namespace{Mode: policy.Deny}))
	result, err := c.children.newResyncReconciler(c).Reconcile(t.Context(), web)
	if err != nil || c.dryRuns != 1 || len(c.patches) != 0 || result.RequeueAfter != unresolvedInterval {
		t.Errorf("%d trials, %d touches, the next look in %s, %v", c.dryRuns, len(c.patches), result.RequeueAfter, err)
	}
}
