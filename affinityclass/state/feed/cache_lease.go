package feed

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// SnapshotLease gives one caller exclusive use of a placement snapshot of the nodes and Pods in an
// ObjectCache. The snapshot is reused: each lease applies only the changes since the previous one.
// A caller that finds it in use builds a new one, so callers never wait for each other and never
// block a watch. The zero value is a lease that has not been taken.
type SnapshotLease struct {
	// Placed is the snapshot, for state.Options.Placed. A caller that changes its nodes or Pods
	// must restore them before Return.
	Placed *placement.Snapshot
	// Mirror is an unchanging copy of the cache from when the lease was taken.
	Mirror *ObjectCache

	from *ObjectCache
	*leasedSnapshot
}

// leasedSnapshot is a placement snapshot and the object versions that it contains.
type leasedSnapshot struct {
	placed      *placement.Snapshot
	nodes, pods []objectVersion
}

// objectVersion identifies a CachedObject without retaining it.
type objectVersion struct {
	key    string
	serial uint64
}

// Take acquires the lease. It returns false if this lease is already taken, if the cache is nil, or
// if the cache does not currently have both nodes and Pods.
func (l *SnapshotLease) Take(from *ObjectCache) bool {
	if from == nil || l.from != nil {
		return false
	}
	now := from.freeze()
	nodes, hasNodes := now.objectsOfKind(state.Node)
	pods, hasPods := now.objectsOfKind(state.Pod)
	if !hasNodes || !hasPods {
		return false
	}
	s := from.idleSnapshot.Swap(nil)
	if s == nil {
		s = &leasedSnapshot{placed: placement.NewSnapshot()}
	}
	s.nodes = applyDiff(s.nodes, nodes, s.placed.SetNode, func(name types.NamespacedName) { s.placed.RemoveNode(name.Name) })
	s.pods = applyDiff(s.pods, pods, s.placed.SetPod, s.placed.RemovePod)
	*l = SnapshotLease{s.placed, now, from, s}
	return true
}

// Return releases the snapshot for reuse, if the lease was taken. The caller must not use Placed or
// Mirror afterwards.
func (l *SnapshotLease) Return() {
	if l.from != nil {
		l.placed.Strip()
		l.from.idleSnapshot.Store(l.leasedSnapshot)
		*l = SnapshotLease{}
	}
}

// freeze returns a copy of the cache that no watch updates.
func (c *ObjectCache) freeze() *ObjectCache {
	c.mu.RLock()
	defer c.mu.RUnlock()
	now := &ObjectCache{files: c.files, lists: map[schema.GroupKind][]*CachedObject{}}
	for kind, list := range c.lists {
		now.lists[kind] = slices.Clone(list)
	}
	return now
}

// objectsOfKind returns the objects of a kind in a frozen cache, from either files or a cluster.
func (c *ObjectCache) objectsOfKind(kind schema.GroupKind) ([]*CachedObject, bool) {
	if list, followed := c.lists[kind]; len(c.files) == 0 {
		return list, followed
	}
	return slices.DeleteFunc(slices.Clone(c.files), func(cached *CachedObject) bool { return cached.Kind != kind }), true
}

// applyDiff calls gone for each removed or replaced object and set for each new version, and
// returns the current versions. Both lists must be sorted by key, unless they are equal or had is
// empty.
func applyDiff[T any](had []objectVersion, now []*CachedObject, set func(T), gone func(types.NamespacedName)) []objectVersion {
	has := make([]objectVersion, 0, len(now))
	for len(had) > 0 || len(now) > 0 {
		switch {
		case len(had) > 0 && len(now) > 0 && had[0].serial == now[0].serial:
			has, had, now = append(has, had[0]), had[1:], now[1:]
		case len(now) == 0 || len(had) > 0 && had[0].key <= now[0].key:
			namespace, name, _ := strings.Cut(had[0].key, "/")
			gone(types.NamespacedName{Namespace: namespace, Name: name})
			had = had[1:]
		default:
			if object, is := now[0].Object.(T); is {
				set(object)
			}
			has, now = append(has, objectVersion{now[0].key, now[0].serial}), now[1:]
		}
	}
	return has
}
