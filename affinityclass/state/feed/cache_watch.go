package feed

import (
	"context"
	"slices"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// This file keeps an ObjectCache current by watching the cluster.

// listener is called with a kind that changed, or with the error that interrupted its watch.
type listener func(schema.GroupKind, error)

// Follow lists the resources and keeps them current in the background until ctx ends. It returns
// once the first list of each has succeeded or failed. It gives up on a resource that the user may
// not watch.
func (c *ObjectCache) Follow(ctx context.Context, config *rest.Config, resources ...Resource) {
	var firstAttempts sync.WaitGroup
	for _, resource := range resources {
		firstAttempts.Add(1)
		// attempted runs after the first list or the first failure, whichever comes first.
		attempted := sync.OnceFunc(firstAttempts.Done)
		failed := func(err error) {
			c.notify(resource.GroupKind(), err)
			attempted()
		}

		go func() {
			defer attempted()
			retryWatch(ctx, resource.Resource, failed, func() error { return c.listAndWatch(ctx, config, resource, attempted) })
		}()
	}
	firstAttempts.Wait()
}

// listAndWatch lists a kind, calls listed, and then applies the kind's watch events. When it returns,
// events may have been missed, so it removes the kind from the cache.
func (c *ObjectCache) listAndWatch(ctx context.Context, config *rest.Config, resource Resource, listed func()) error {
	var list []*CachedObject
	version, err := Items(ctx, config, resource, metav1.NamespaceAll, resource.decodeFor(func(d *manifest.Document) error {
		object, err := decodeKnownKind(d)
		if err != nil {
			return err
		}
		list = c.upsert(list, d, object)
		return nil
	}))
	if err != nil {
		return err
	}

	kind := resource.GroupKind()
	c.update(kind, func() { c.lists[kind] = list })
	defer c.update(kind, func() { delete(c.lists, kind) })
	listed()

	return watchFrom(ctx, config, resource, "application/json", version, func(deleted bool, object *unstructured.Unstructured) error {
		text, err := object.MarshalJSON()
		if err != nil {
			return err
		}
		apply := resource.decodeFor(func(d *manifest.Document) error { return c.applyEvent(d, deleted) })
		return apply(text)
	})
}

func (c *ObjectCache) applyEvent(d *manifest.Document, deleted bool) error {
	object, err := decodeKnownKind(d)
	if err != nil {
		return err
	}

	kind := d.Object.GroupKind
	c.update(kind, func() {
		if !deleted {
			c.lists[kind] = c.upsert(c.lists[kind], d, object)
			return
		}
		if i, found := searchKey(c.lists[kind], keyOf(d)); found {
			c.lists[kind] = slices.Delete(c.lists[kind], i, i+1)
		}
	})
	return nil
}

// decodeKnownKind decodes an object of a kind that a State uses, and returns nil for other kinds.
// It ignores findings, because the API server has already accepted the object.
func decodeKnownKind(d *manifest.Document) (client.Object, error) {
	entry := state.Lookup(d.Object.GroupKind)
	if entry == nil {
		return nil, nil
	}
	object, _, err := entry.Decode(d.JSON, "")
	return object, err
}

// upsert adds an object to a sorted list, or replaces the one with its key.
func (c *ObjectCache) upsert(list []*CachedObject, d *manifest.Document, object client.Object) []*CachedObject {
	i, found := searchKey(list, keyOf(d))

	// Pass newCachedObject the entries up to that position, so that a Pod can share memory with its earlier
	// version or else with the preceding Pod.
	if found {
		list[i] = c.newCachedObject(d, object, list[:i+1])
		return list
	}
	return slices.Insert(list, i, c.newCachedObject(d, object, list[:i]))
}

// update calls change, which may modify c.lists, under the lock. It then notifies the listeners.
func (c *ObjectCache) update(kind schema.GroupKind, change func()) {
	c.mu.Lock()
	if c.lists == nil {
		c.lists = map[schema.GroupKind][]*CachedObject{}
	}
	change()
	c.changed = time.Now()
	c.mu.Unlock()

	c.notify(kind, nil)
}

func (c *ObjectCache) notify(kind schema.GroupKind, err error) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for notify := range c.listeners {
		(*notify)(kind, err)
	}
}

// Listen registers a callback until ctx ends, and returns the time of the last change so far. The
// callback gets a kind and nil when that kind changes, or an error when its watch fails. It must
// not block or call the cache.
func (c *ObjectCache) Listen(ctx context.Context, notify listener) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.listeners == nil {
		c.listeners = map[*listener]struct{}{}
	}
	c.listeners[&notify] = struct{}{}
	context.AfterFunc(ctx, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.listeners, &notify)
	})
	return c.changed
}
