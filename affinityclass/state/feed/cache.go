package feed

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
)

// ObjectCache holds what files or a cluster have, decoded, for who makes many States of the same: each
// then costs no reading. Fill it by Add, or by Follow. It is safe for concurrent use, and what it
// gives is shared and not to be changed.
type ObjectCache struct {
	// Reduce gives what is kept of an object whose kind no State reads.
	Reduce func(*manifest.Document) any

	mu        sync.RWMutex
	files     []*CachedObject                      // in their order
	lists     map[schema.GroupKind][]*CachedObject // in that of the API server; of kinds that are followed now
	changed   time.Time                            // when one of these did last
	listeners map[*listener]struct{}

	serial       atomic.Uint64                  // of the last that was cached
	idleSnapshot atomic.Pointer[leasedSnapshot] // nil while it is lent
}

// CachedObject is an object of a Mirror.
type CachedObject struct {
	Kind    schema.GroupKind
	Object  client.Object // of a kind that a State reads; else nil
	Reduced any           // of any other
	// Kin is one and the same of Pods that differ in no more than who and where they are, and in
	// their status. Nil of other kinds.
	Kin *Kin

	key    string // namespace/name
	serial uint64 // which no other has, nor another version of it
}

// Kin is compared by its address.
type Kin byte

// Add holds an object of files. The error is that of Files.Add.
func (c *ObjectCache) Add(loader *files.Loader, d *manifest.Document) error {
	object, err := loader.Load(d)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.files = append(c.files, c.newCachedObject(d, object, c.files))
	return nil
}

// Files are the objects of the files.
func (c *ObjectCache) Files() []*CachedObject {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.files
}

// List gives the objects of a kind in a namespace, or with "" in all. False says that the kind is
// not followed just now, as in a nil Mirror: then the cluster has to be asked.
func (c *ObjectCache) List(kind schema.GroupKind, namespace string) ([]*CachedObject, bool) {
	if c == nil {
		return nil, false
	}
	c.mu.RLock()
	defer c.mu.RUnlock()
	list, followed := c.lists[kind]
	if namespace != "" {
		from, _ := searchKey(list, namespace+"/")
		to, _ := searchKey(list, namespace+string('/'+1))
		list = list[from:to]
	}
	return slices.Clone(list), followed
}

// Set gives a State what is cached, but for some kinds. The error is that of State.Set.
func Set(into *state.State, all []*CachedObject, but ...schema.GroupKind) error {
	run := make([]client.Object, 0, len(all))
	for at, cached := range all {
		if cached.Object != nil && !slices.Contains(but, cached.Kind) {
			run = append(run, cached.Object)
		}
		if len(run) > 0 && (at+1 == len(all) || all[at+1].Kind != cached.Kind) {
			if err := into.Set(cached.Kind, run...); err != nil {
				return err
			}
			run = run[:0]
		}
	}
	return nil
}

func searchKey(list []*CachedObject, key string) (int, bool) {
	return slices.BinarySearchFunc(list, key, func(h *CachedObject, key string) int { return strings.Compare(h.key, key) })
}

func keyOf(d *manifest.Document) string { return d.Object.Namespace + "/" + d.Object.Name }

// newCachedObject makes what is kept of an object that comes after others.
func (c *ObjectCache) newCachedObject(d *manifest.Document, object client.Object, before []*CachedObject) *CachedObject {
	cached := &CachedObject{Kind: d.Object.GroupKind, Object: object, key: keyOf(d), serial: c.serial.Add(1)}
	if object == nil {
		cached.Reduced = c.Reduce(d)
	} else if node, is := object.(*corev1.Node); is { // which is shown as it is
		node.Labels = internLabels(node.Labels)
	} else {
		object.SetManagedFields(nil)
	}
	if pod, ok := object.(*corev1.Pod); ok {
		normalizeTokenVolume(&pod.Spec)
		cached.Kin = dedupPod(pod, before)
	}
	return cached
}
