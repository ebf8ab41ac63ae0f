package feed

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// nonResumingClient serves Tenants, and ignores the resourceVersion of a watch.
type nonResumingClient struct {
	client.WithWatch
	mu      sync.Mutex
	tenants []tenantv1.Tenant
	watch   *watch.FakeWatcher
}

func (c *nonResumingClient) RESTMapper() meta.RESTMapper { return mapper() }

func (c *nonResumingClient) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	list.(*tenantv1.TenantList).Items = slices.Clone(c.tenants)
	list.SetResourceVersion("1")
	return nil
}

func (c *nonResumingClient) Watch(context.Context, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watch = watch.NewFake()
	return c.watch, nil
}

func TestWatch_RecoversTenantDeletedBetweenWatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &nonResumingClient{tenants: []tenantv1.Tenant{
			{ObjectMeta: metav1.ObjectMeta{Namespace: tenantv1.Root, Name: "kept"}},
			{ObjectMeta: metav1.ObjectMeta{Namespace: tenantv1.Root, Name: "removed"}},
		}}
		w := NewWatch(c, state.New(state.Options{}), logr.Discard())
		go w.kinds[state.Tenant].run(t.Context(), logr.Discard())
		expect := func(want ...string) {
			t.Helper()
			time.Sleep(5 * time.Second) // longer than the reflector's first backoff
			if got := w.state.Policy().TenantNamespaces(); !slices.Equal(got, want) {
				t.Fatalf("got Tenants %q, want %q", got, want)
			}
		}
		expect("tenant-kept", "tenant-removed")

		c.mu.Lock()
		c.tenants = c.tenants[:1]
		c.watch.Stop()
		c.mu.Unlock()
		expect("tenant-kept")
	})
}
