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

// ObjectCache caches the decoded objects of files or of a cluster, so that a caller can build many
// States without reading them again. Fill it with Add or Follow. It is safe for concurrent use. The
// objects that it returns are shared and must not be modified.
type ObjectCache struct {
	// Reduce converts an object of a kind that a State does not use to the value to cache.
	Reduce func(*manifest.Document) any

	mu        sync.RWMutex
	files     []*CachedObject                      // in input order
	lists     map[schema.GroupKind][]*CachedObject // the kinds being watched, each sorted by key
	changed   time.Time                            // when lists last changed
	listeners map[*listener]struct{}

	serial       atomic.Uint64                  // the last serial number assigned
	idleSnapshot atomic.Pointer[leasedSnapshot] // nil while a SnapshotLease holds it
}

// CachedObject is one object in an ObjectCache.
type CachedObject struct {
	Kind    schema.GroupKind
	Object  client.Object // set for kinds that a State uses
	Reduced any           // the result of ObjectCache.Reduce, for other kinds
	// Kin is the same pointer for consecutive Pods that differ only in identity, node and status.
	// It is nil for other kinds.
	Kin *Kin

	key    string // namespace/name
	serial uint64 // unique to this version of this object
}

// Kin identifies a group of near-identical Pods. Compare it by address. It is a byte because zero-size
// values may share an address.
type Kin byte

// Add passes an object from a file to the loader and caches it. It returns the loader's error.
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

// Files returns the objects that were cached by Add.
func (c *ObjectCache) Files() []*CachedObject {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.files
}

// List returns the cached objects of a kind in a namespace, or in all namespaces if it is "". It
// returns false if the kind is not currently being watched or the cache is nil. The caller must
// then list from the cluster.
func (c *ObjectCache) List(kind schema.GroupKind, namespace string) ([]*CachedObject, bool) {
	if c == nil {
		return nil, false
	}

	c.mu.RLock()
	defer c.mu.RUnlock()

	list, watched := c.lists[kind]
	if namespace != "" {
		// The keys of the namespace lie between "namespace/" and the next possible prefix.
		from, _ := searchKey(list, namespace+"/")
		to, _ := searchKey(list, namespace+string('/'+1)) // the character after the slash
		list = list[from:to]
	}
	return slices.Clone(list), watched
}

// Set stores cached objects in a State, except those of the given kinds. It returns the error of
// State.Set.
func Set(into *state.State, all []*CachedObject, except ...schema.GroupKind) error {
	// Adjacent objects of one kind are stored in one call.
	batch := make([]client.Object, 0, len(all))
	for i, cached := range all {
		if cached.Object != nil && !slices.Contains(except, cached.Kind) {
			batch = append(batch, cached.Object)
		}

		lastOfKind := i+1 == len(all) || all[i+1].Kind != cached.Kind
		if lastOfKind && len(batch) > 0 {
			if err := into.Set(cached.Kind, batch...); err != nil {
				return err
			}
			batch = batch[:0]
		}
	}
	return nil
}

// searchKey returns the position of a key in a sorted list, and whether the list has it.
func searchKey(list []*CachedObject, key string) (int, bool) {
	return slices.BinarySearchFunc(list, key, func(cached *CachedObject, key string) int { return strings.Compare(cached.key, key) })
}

func keyOf(d *manifest.Document) string { return d.Object.Namespace + "/" + d.Object.Name }

// newCachedObject prepares an object for caching, and changes it in place to save memory. object is nil for
// a kind that a State does not use. A Pod shares memory with the last object in before where it can.
func (c *ObjectCache) newCachedObject(d *manifest.Document, object client.Object, before []*CachedObject) *CachedObject {
	cached := &CachedObject{Kind: d.Object.GroupKind, Object: object, key: keyOf(d), serial: c.serial.Add(1)}
	switch typed := object.(type) {
	case nil:
		cached.Reduced = c.Reduce(d)
	case *corev1.Node: // nodes are displayed in full, so they keep managedFields
		typed.Labels = internLabels(typed.Labels)
	case *corev1.Pod:
		typed.ManagedFields = nil
		normalizeTokenVolume(&typed.Spec)
		cached.Kin = dedupPod(typed, before)
	default:
		object.SetManagedFields(nil)
	}
	return cached
}
