package feed

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// SnapshotLease is the nodes and Pods of a Mirror, placed, for one who asks at a time. It goes from one to
// the next, and each places what has changed since; who finds it gone places them all. So no question
// waits for another, and no watch for a question. The zero Loan is not taken.
type SnapshotLease struct {
	// Placed is for state.Options. Nodes and Pods that are changed in it have to be put back.
	Placed *placement.Snapshot
	// Mirror has what there was at that moment, and changes no more.
	Mirror *ObjectCache

	from *ObjectCache
	*leasedSnapshot
}

// spare is a placement, and what it has.
type leasedSnapshot struct {
	placed      *placement.Snapshot
	nodes, pods []objectVersion
}

// objectVersion tells a Held from others, and does not keep it.
type objectVersion struct {
	key    string
	serial uint64
}

// Take makes the Loan. False says that it is taken already, or that the Mirror does not have nodes
// and Pods just now, as a nil one.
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

// Return leaves it to the next one, if it was taken. Nothing of it may be read afterwards.
func (l *SnapshotLease) Return() {
	if l.from != nil {
		l.placed.Strip()
		l.from.idleSnapshot.Store(l.leasedSnapshot)
		*l = SnapshotLease{}
	}
}

func (c *ObjectCache) freeze() *ObjectCache {
	c.mu.RLock()
	defer c.mu.RUnlock()
	now := &ObjectCache{files: c.files, lists: map[schema.GroupKind][]*CachedObject{}}
	for kind, list := range c.lists {
		now.lists[kind] = slices.Clone(list)
	}
	return now
}

// objectsOfKind are the objects of a kind in a Mirror that changes no more, be it of files or of a cluster.
func (c *ObjectCache) objectsOfKind(kind schema.GroupKind) ([]*CachedObject, bool) {
	if list, followed := c.lists[kind]; len(c.files) == 0 {
		return list, followed
	}
	return slices.DeleteFunc(slices.Clone(c.files), func(cached *CachedObject) bool { return cached.Kind != kind }), true
}

// applyDiff tells of what is gone or new since, and gives what there is now. Both lists are by their
// keys, unless nothing has changed or there was nothing.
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
