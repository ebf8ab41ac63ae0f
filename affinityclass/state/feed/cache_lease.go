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

	from     *ObjectCache // nil unless the lease is taken
	snapshot *leasedSnapshot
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

func (l *SnapshotLease) isTaken() bool { return l.from != nil }

// Take acquires the lease. It returns false if this lease is already taken, if the cache is nil, or
// if the cache does not currently have both nodes and Pods.
func (l *SnapshotLease) Take(from *ObjectCache) bool {
	if from == nil || l.isTaken() {
		return false
	}

	frozen := from.freeze()
	nodes, hasNodes := frozen.objectsOfKind(state.Node)
	pods, hasPods := frozen.objectsOfKind(state.Pod)
	if !hasNodes || !hasPods {
		return false
	}

	// Take the idle snapshot, or start a new one if another lease holds it.
	snapshot := from.idleSnapshot.Swap(nil)
	if snapshot == nil {
		snapshot = &leasedSnapshot{placed: placement.NewSnapshot()}
	}

	placed := snapshot.placed
	snapshot.nodes = applyDiff(snapshot.nodes, nodes, placed.SetNode, func(name types.NamespacedName) { placed.RemoveNode(name.Name) })
	snapshot.pods = applyDiff(snapshot.pods, pods, placed.SetPod, placed.RemovePod)

	*l = SnapshotLease{Placed: placed, Mirror: frozen, from: from, snapshot: snapshot}
	return true
}

// Return releases the snapshot for reuse, if the lease was taken. The caller must not use Placed or
// Mirror afterwards.
func (l *SnapshotLease) Return() {
	if !l.isTaken() {
		return
	}
	// Keep only the nodes and Pods for the next lease.
	l.snapshot.placed.Strip()
	l.from.idleSnapshot.Store(l.snapshot)
	*l = SnapshotLease{}
}

// freeze returns a copy of the cache that no watch updates.
func (c *ObjectCache) freeze() *ObjectCache {
	c.mu.RLock()
	defer c.mu.RUnlock()

	frozen := &ObjectCache{files: c.files, lists: map[schema.GroupKind][]*CachedObject{}}
	for kind, list := range c.lists {
		frozen.lists[kind] = slices.Clone(list)
	}
	return frozen
}

// objectsOfKind returns the objects of a kind in a frozen cache, from either files or a cluster. It returns false
// if the cache is of a cluster and does not watch the kind.
func (c *ObjectCache) objectsOfKind(kind schema.GroupKind) ([]*CachedObject, bool) {
	fromCluster := len(c.files) == 0
	if fromCluster {
		list, watched := c.lists[kind]
		return list, watched
	}
	return slices.DeleteFunc(slices.Clone(c.files), func(cached *CachedObject) bool { return cached.Kind != kind }), true
}

// applyDiff updates a snapshot that holds the old versions to the current objects, and returns their
// versions. It calls remove for each deleted or replaced object, and set for each new version. It walks
// both lists together, so they must be sorted by key. The order does not matter if old is empty or nothing
// has changed, as with objects from files.
//
// For example, with keys as letters and serial numbers as digits, old is a1 b2 c3 and current is a1 c4 d5.
// applyDiff skips a, removes b and c, and sets c and d.
func applyDiff[T any](old []objectVersion, current []*CachedObject, set func(T), remove func(types.NamespacedName)) []objectVersion {
	removeVersion := func(version objectVersion) {
		namespace, name, _ := strings.Cut(version.key, "/")
		remove(types.NamespacedName{Namespace: namespace, Name: name})
	}

	versions := make([]objectVersion, 0, len(current))
	for _, cached := range current {
		versions = append(versions, objectVersion{key: cached.key, serial: cached.serial})

		// Remove the deleted objects before this one, and the old version of this one.
		for len(old) > 0 && old[0].serial != cached.serial && old[0].key <= cached.key {
			removeVersion(old[0])
			old = old[1:]
		}

		unchanged := len(old) > 0 && old[0].serial == cached.serial
		if unchanged {
			old = old[1:]
		} else if object, ok := cached.Object.(T); ok {
			set(object)
		}
	}

	for _, version := range old {
		removeVersion(version)
	}
	return versions
}
