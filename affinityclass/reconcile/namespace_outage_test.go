package reconcile

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// renewingCluster stands in for the API server and for the webhook that answers renewals.
type renewingCluster struct {
	client.Client
	policy      *policy.Snapshot
	unreachable bool
	hanging     []string // the namespaces for which the webhook times out
	writes      int
}

func newRenewingCluster(t *testing.T, namespaces int) *renewingCluster {
	t.Helper()
	c := &renewingCluster{Client: newViewClient(t).Build(), policy: policy.New()}
	for i := range namespaces {
		c.policy = c.policy.WithNamespace(fmt.Sprint("ns-", i), policy.Namespace{Mode: policy.Warn})
	}
	return c
}

func (c *renewingCluster) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	c.writes++
	if slices.Contains(c.hanging, object.GetNamespace()) {
		time.Sleep(5 * time.Second)
		return c.Client.Patch(ctx, object, patch)
	}
	if new(client.PatchOptions).ApplyOptions(options).FieldManager == renewalManager && !c.unreachable {
		until := time.Now().Add(v1alpha1.OutageWait).Format(time.RFC3339)
		patch = client.RawPatch(patch.Type(), fmt.Appendf(nil, `{"status":{"outage":{"waitUntil":%q}}}`, until))
	}
	return c.Client.Patch(ctx, object, patch)
}

// lead runs one term of a leader.
func (c *renewingCluster) lead(t *testing.T, term time.Duration) {
	t.Helper()
	views := &Views{Policy: func() *policy.Snapshot { return c.policy }, Reader: c, Every: 5 * time.Second}
	views.Outages = func(context.Context, map[string]*v1alpha1.NamespaceOutage) (map[string]*v1alpha1.NamespaceOutage, error) {
		wanted := map[string]*v1alpha1.NamespaceOutage{}
		for namespace := range c.policy.Governed() {
			wanted[namespace] = &v1alpha1.NamespaceOutage{}
		}
		return wanted, nil
	}

	ctx, cancel := context.WithTimeout(t.Context(), term)
	defer cancel()
	if err := views.Run(ctx, c, logr.Discard()); err != nil {
		t.Fatal(err)
	}
}

func (c *renewingCluster) checkRemaining(t *testing.T, atLeast, atMost time.Duration) {
	t.Helper()
	for namespace := range c.policy.Governed() {
		var object v1alpha1.NamespaceAffinity
		if err := c.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: v1alpha1.NamespaceAffinityName}, &object); err != nil {
			t.Fatal(err)
		}
		if remaining := max(0, time.Until(object.Status.Outage.WaitUntil.Time)); remaining < atLeast || remaining > atMost {
			t.Fatalf("Pods of %s would wait for %s, want %s to %s", namespace, remaining, atLeast, atMost)
		}
	}
}

func TestViews_RenewsEachNamespaceOncePerInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const namespaces = 150 // more than one round can renew
		c := newRenewingCluster(t, namespaces)
		c.lead(t, 2*renewalInterval+time.Minute)
		c.checkRemaining(t, 9*time.Minute, 14*time.Minute)
		if c.writes != 3*namespaces {
			t.Errorf("got %d writes, want %d", c.writes, 3*namespaces)
		}
	})
}

func TestViews_UnreachableLeaderNeitherEndsNorExtendsTheWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newRenewingCluster(t, 2)
		c.lead(t, time.Minute)

		c.unreachable = true
		c.policy = c.policy.WithNamespace("ns-0", policy.Namespace{Mode: policy.Audit})
		c.lead(t, 10*time.Minute)
		c.checkRemaining(t, 3*time.Minute, 3*time.Minute)

		c.unreachable = false
		c.lead(t, 3*time.Minute)
		c.checkRemaining(t, 9*time.Minute, 14*time.Minute)
	})
}

func TestViews_CrashLoopingLeaderLetsTheWaitEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newRenewingCluster(t, 1)
		for range 5 {
			time.Sleep(3 * time.Minute)
			c.lead(t, time.Minute)
		}
		c.checkRemaining(t, 0, 0)
	})
}

func TestViews_FailingNamespacesHoldUpNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newRenewingCluster(t, 60)
		c.hanging = []string{"ns-0", "ns-1", "ns-2", "ns-3", "ns-4"}
		c.lead(t, 40*time.Second)

		for _, namespace := range c.hanging {
			c.policy = c.policy.WithoutNamespace(namespace)
		}
		c.checkRemaining(t, 13*time.Minute, 14*time.Minute)
	})
}

func TestViews_FillsARestoredObject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newRenewingCluster(t, 1)
		views := &Views{Policy: func() *policy.Snapshot { return c.policy }, Reader: c}
		views.reset()
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		must(views.sync(t.Context(), c))

		// The leader has written ns-0 before, and has never seen the other namespace.
		for namespace, delay := range map[string]time.Duration{"ns-0": loadInterval, "new": 0} {
			restored := &v1alpha1.NamespaceAffinity{}
			restored.Namespace, restored.Name = namespace, v1alpha1.NamespaceAffinityName
			must(client.IgnoreNotFound(c.Delete(t.Context(), restored)))
			must(c.Create(t.Context(), restored))
			c.policy = c.policy.WithNamespace(namespace, policy.Namespace{Mode: policy.Warn})

			must(views.sync(t.Context(), c))
			time.Sleep(delay)
			must(views.sync(t.Context(), c))
			if got := viewJSON(t, c, namespace); got != `{"mode":"warn"}` {
				t.Errorf("%s has the status %s", namespace, got)
			}
		}
	})
}

// Otherwise the leader would rewrite each object with an exemption after each list.
func TestJSONWithoutOutage_IgnoresTheOrderOfKeys(t *testing.T) {
	encode := func(spec string) string {
		status := v1alpha1.NamespaceAffinityStatus{Exemptions: make([]v1alpha1.NamespaceExemption, 1)}
		status.Exemptions[0].Spec.Raw = []byte(spec)
		text, err := jsonWithoutOutage(status)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	if sent, stored := encode(`{"usernames":["a"],"reason":"b"}`), encode(`{"reason":"b","usernames":["a"]}`); sent != stored {
		t.Errorf("%s differs from %s", sent, stored)
	}
}
