package cluster

import (
	"iter"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Cache holds indexes of a snapshot that pay off only if many Pods are placed. A Snapshot does not keep them, because the
// server holds one for as long as it runs. The zero value is empty, and a nil Cache caches nothing. A Cache is not safe for
// concurrent use.
type Cache struct {
	snapshot   *Snapshot
	generation uint64

	// The Pods of a class have the same node constraints, and a simulation tests them on the same nodes again and again.
	nodeMatches   map[string]NodeMatches // by PodInfo.NodeConstraintsKey
	volumeMatches map[string]NodeMatches // by the encoded node affinity of a volume
	namespaces    map[*namespace]*namespaceIndex

	afterPreemption map[nodePriority]Load // the load of a node without the Pods that this priority can preempt
	nodeStorage     []nodeStorage         // by node slot; allocated on first use
}

type nodePriority struct {
	slot     int32
	priority int64
}

type namespaceIndex struct {
	groups     []*labelGroup
	groupIndex labelIndex[*labelGroup]
	terms      []*sharedTerm
	termIndex  termIndex[*sharedTerm]
}

// resetIfStale empties the cache, unless it describes the snapshot as it is now.
func (c *Cache) resetIfStale(s *Snapshot) {
	if c != nil && (c.snapshot != s || c.generation != s.generation) {
		*c = Cache{
			snapshot: s, generation: s.generation,
			nodeMatches: map[string]NodeMatches{}, volumeMatches: map[string]NodeMatches{}, namespaces: map[*namespace]*namespaceIndex{},
			afterPreemption: map[nodePriority]Load{},
		}
	}
}

// matchesOf returns the entries for the node constraints of a Pod, or nil if they are not cached.
func (c *Cache) matchesOf(r *podinfo.PodInfo) NodeMatches {
	key := r.NodeConstraintsKey()
	if c == nil || key == "" {
		return nil
	}
	return c.ensureMatches(c.nodeMatches, key)
}

func (c *Cache) ensureMatches(entries map[string]NodeMatches, key string) NodeMatches {
	if entries[key] == nil {
		entries[key] = make(NodeMatches, len(c.snapshot.Slots))
	}
	return entries[key]
}

func (c *Cache) indexOf(ns *namespace) *namespaceIndex {
	if c.namespaces[ns] == nil {
		c.namespaces[ns] = &namespaceIndex{groups: slices.Collect(maps.Values(ns.groups)), terms: slices.Collect(maps.Keys(ns.existingTerms))}
	}
	return c.namespaces[ns]
}

// groupsFor yields the groups of a namespace that a selector may match.
func (c *Cache) groupsFor(ns *namespace, selector labels.Selector) iter.Seq[*labelGroup] {
	if c == nil || len(ns.groups) < minIndexed {
		return maps.Values(ns.groups)
	}
	index := c.indexOf(ns)
	return slices.Values(index.groupIndex.candidates(index.groups, selector))
}

// eachTermFor calls f for those of a namespace's existingTerms that may match a Pod with the given labels.
func (c *Cache) eachTermFor(ns *namespace, podLabels labels.Set, f func(*sharedTerm)) {
	if c == nil || len(ns.existingTerms) < minIndexed {
		for t := range ns.existingTerms {
			f(t)
		}
		return
	}
	index := c.indexOf(ns)
	index.termIndex.eachCandidate(index.terms, podLabels, f)
}
