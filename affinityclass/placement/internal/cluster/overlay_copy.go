package cluster

import (
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file lets several queries start from the changes of one Overlay. It has functions, because methods would
// become part of the public API of package placement.

// View returns an overlay for a query that changes no Pod and no node. It has its own step limit and quota usage, and
// shares the rest with o, so it is valid until o changes.
func View(o *Overlay, limit int64) *Overlay {
	view := *o
	view.limit, view.spent = limit, 0
	view.claimed = make(map[objectKey]map[string]int64, len(o.claimed))
	for quota, usage := range o.claimed {
		view.claimed[quota] = maps.Clone(usage)
	}
	return &view
}

// Clone returns an overlay with the changes of o. Either can then change without affecting the other.
func Clone(o *Overlay) *Overlay {
	clone := View(o, NoStepLimit)
	clone.gone = maps.Clone(o.gone)
	clone.added = addedPods{
		all:         slices.Clip(o.added.all),
		byNamespace: cloneLists(o.added.byNamespace),
		bySlot:      cloneLists(o.added.bySlot),
		terms:       cloneLists(o.added.terms),
	}
	clone.added.resetIndexes()
	if o.nodeIndex == o.Snapshot.nodeIndex {
		return clone
	}

	// o modifies the nodes that it has copied in place, so the clone needs its own copies of those.
	index := *o.nodeIndex
	index.Slots, index.Order = slices.Clone(index.Slots), slices.Clone(index.Order)
	for slot, n := range index.Slots {
		if n != nil && !o.sharesWithSnapshot(n) {
			index.Slots[slot] = n.Clone()
		}
	}
	for i, n := range index.Order {
		index.Order[i] = index.Slots[n.Slot]
	}
	clone.nodeIndex = &index
	return clone
}

// cloneLists copies a map of lists that are only appended to. An append to a clipped list copies it first.
func cloneLists[K comparable, V any](lists map[K][]V) map[K][]V {
	clone := maps.Clone(lists)
	for key, list := range clone {
		clone[key] = slices.Clip(list)
	}
	return clone
}

// Existing returns the scheduled Pod that PlaceIn would evict for the request, or nil.
func Existing(o *Overlay, r *podinfo.PodInfo) *Placed { return o.findExisting(r) }
