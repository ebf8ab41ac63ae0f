package feed

import (
	"context"
	"slices"
	"sync"
	"time"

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
	var tried sync.WaitGroup
	for _, of := range resources {
		tried.Add(1)
		done := sync.OnceFunc(tried.Done)
		go func() {
			defer done()
			retryWatch(ctx, of.Resource, func(err error) { c.notify(of.GroupKind(), err); done() }, func() error { return c.listAndWatch(ctx, config, of, done) })
		}()
	}
	tried.Wait()
}

// listAndWatch lists a kind and applies its watch events. When it returns, events may have been
// missed, so it removes the kind from the cache.
func (c *ObjectCache) listAndWatch(ctx context.Context, config *rest.Config, of Resource, listed func()) error {
	var list []*CachedObject
	version, err := Items(ctx, config, of, "", of.decodeFor(func(d *manifest.Document) error {
		object, err := decodeKnownKind(d)
		if err == nil {
			list = c.upsert(list, d, object)
		}
		return err
	}))
	if err != nil {
		return err
	}
	kind := of.GroupKind()
	c.update(kind, func() { c.lists[kind] = list })
	defer c.update(kind, func() { delete(c.lists, kind) })
	listed()
	return watchFrom(ctx, config, of, "application/json", version, func(gone bool, object *unstructured.Unstructured) error {
		text, err := object.MarshalJSON()
		if err != nil {
			return err
		}
		return of.decodeFor(func(d *manifest.Document) error { return c.applyEvent(d, gone) })(text)
	})
}

func (c *ObjectCache) applyEvent(d *manifest.Document, gone bool) error {
	object, err := decodeKnownKind(d)
	if err != nil {
		return err
	}
	kind := d.Object.GroupKind
	c.update(kind, func() {
		if !gone {
			c.lists[kind] = c.upsert(c.lists[kind], d, object)
		} else if at, there := searchKey(c.lists[kind], keyOf(d)); there {
			c.lists[kind] = slices.Delete(c.lists[kind], at, at+1)
		}
	})
	return nil
}

// decodeKnownKind decodes an object of a kind that a State uses, and returns nil for other kinds.
// It ignores findings, because the API server has already accepted the object.
func decodeKnownKind(d *manifest.Document) (object client.Object, err error) {
	if entry := state.Lookup(d.Object.GroupKind); entry != nil {
		object, _, err = entry.Decode(d.JSON, "")
	}
	return object, err
}

func (c *ObjectCache) upsert(list []*CachedObject, d *manifest.Document, object client.Object) []*CachedObject {
	at, there := searchKey(list, keyOf(d))
	if there {
		list[at] = c.newCachedObject(d, object, list[:at+1])
		return list
	}
	return slices.Insert(list, at, c.newCachedObject(d, object, list[:at]))
}

func (c *ObjectCache) update(kind schema.GroupKind, lists func()) {
	c.mu.Lock()
	if c.lists == nil {
		c.lists = map[schema.GroupKind][]*CachedObject{}
	}
	lists()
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
