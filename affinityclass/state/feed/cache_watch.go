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

// listener is told of a kind that has changed, or why its changes cannot be told just now.
type listener func(schema.GroupKind, error)

// Follow keeps the objects of resources as a cluster has them until ctx ends, and returns when
// each was read, or could not be. A kind that may not be watched is given up.
func (m *ObjectCache) Follow(ctx context.Context, config *rest.Config, resources ...Resource) {
	var tried sync.WaitGroup
	for _, of := range resources {
		tried.Add(1)
		done := sync.OnceFunc(tried.Done)
		go func() {
			defer done()
			retryWatch(ctx, of.Resource, func(err error) { m.tell(of.GroupKind(), err); done() }, func() error { return m.follow(ctx, config, of, done) })
		}()
	}
	tried.Wait()
}

// follow lists a kind and has it for as long as no change is missed.
func (m *ObjectCache) follow(ctx context.Context, config *rest.Config, of Resource, listed func()) error {
	var list []*CachedObject
	version, err := Items(ctx, config, of, "", of.documents(func(d *manifest.Document) error {
		object, err := decoded(d)
		if err == nil {
			list = m.put(list, d, object)
		}
		return err
	}))
	if err != nil {
		return err
	}
	kind := of.GroupKind()
	m.change(kind, func() { m.lists[kind] = list })
	defer m.change(kind, func() { delete(m.lists, kind) })
	listed()
	return watchFrom(ctx, config, of, "application/json", version, func(gone bool, object *unstructured.Unstructured) error {
		text, err := object.MarshalJSON()
		if err != nil {
			return err
		}
		return of.documents(func(d *manifest.Document) error { return m.event(d, gone) })(text)
	})
}

func (m *ObjectCache) event(d *manifest.Document, gone bool) error {
	object, err := decoded(d)
	if err != nil {
		return err
	}
	kind := d.Object.GroupKind
	m.change(kind, func() {
		if !gone {
			m.lists[kind] = m.put(m.lists[kind], d, object)
		} else if at, there := find(m.lists[kind], keyOf(d)); there {
			m.lists[kind] = slices.Delete(m.lists[kind], at, at+1)
		}
	})
	return nil
}

// decoded is the object of a kind that a State reads; nil of any other. The API server has spoken
// of its fields.
func decoded(d *manifest.Document) (object client.Object, err error) {
	if row := state.Lookup(d.Object.GroupKind); row != nil {
		object, _, err = row.Decode(d.JSON, "")
	}
	return object, err
}

func (m *ObjectCache) put(list []*CachedObject, d *manifest.Document, object client.Object) []*CachedObject {
	at, there := find(list, keyOf(d))
	if there {
		list[at] = m.hold(d, object, list[:at+1])
		return list
	}
	return slices.Insert(list, at, m.hold(d, object, list[:at]))
}

func (m *ObjectCache) change(kind schema.GroupKind, lists func()) {
	m.mu.Lock()
	if m.lists == nil {
		m.lists = map[schema.GroupKind][]*CachedObject{}
	}
	lists()
	m.changed = time.Now()
	m.mu.Unlock()
	m.tell(kind, nil)
}

func (m *ObjectCache) tell(kind schema.GroupKind, err error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for told := range m.listeners {
		(*told)(kind, err)
	}
}

// Listen has told called until ctx ends: when the Mirror has a change of a kind, and with the error
// when it can have none just now. told must not block, nor ask the Mirror. It gives the time of the
// last change before.
func (m *ObjectCache) Listen(ctx context.Context, told listener) time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.listeners == nil {
		m.listeners = map[*listener]struct{}{}
	}
	m.listeners[&told] = struct{}{}
	context.AfterFunc(ctx, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.listeners, &told)
	})
	return m.changed
}
