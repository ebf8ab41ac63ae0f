// Package flight forwards to the singleflight implementation in lineage/cluster.
//
// Deprecated: Use github.com/cozystack/affinityclass/lineage/cluster.
package flight

import "github.com/cozystack/affinityclass/lineage/cluster"

// Group is an alias of [cluster.Group].
type Group[K comparable, V any] = cluster.Group[K, V]

// Options is an alias of [cluster.Sharing].
type Options = cluster.Sharing

// Ticket is an alias of [cluster.Ticket].
type Ticket = cluster.Ticket

// New calls [cluster.NewGroup].
func New[K comparable, V any](options Options) *Group[K, V] { return cluster.NewGroup[K, V](options) }

// Now calls [cluster.Now].
func Now() Ticket { return cluster.Now() }
