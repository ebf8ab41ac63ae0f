package ui

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
)

// zones is a map of the cluster that shows each node as a tile, grouped by zone.
type zones struct {
	Zones      []zone
	ShowsNames bool // otherwise the tiles are small squares
}

type zone struct {
	Name    string
	In, All int // numbers of highlighted nodes and of all nodes
	Tiles   []tile
}

type tile struct {
	Node        string
	Highlighted bool
}

const (
	zoneLabel = "topology.kubernetes.io/zone"

	maxLabelledTiles = 60  // above this, tiles have no names
	maxTiles         = 600 // above this, only counts are shown
)

func sortedKeys[V any](of map[string]V) []string { return slices.Sorted(maps.Keys(of)) }

// zoneMap groups the nodes by zone, and highlights those for which highlight returns true.
func zoneMap(all []nodes.Node, highlight func(*nodes.Node) bool) zones {
	byZone := map[string][]*nodes.Node{}
	for i := range all {
		name := cmp.Or(all[i].Labels[zoneLabel], "no zone")
		byZone[name] = append(byZone[name], &all[i])
	}

	layout := zones{ShowsNames: len(all) <= maxLabelledTiles}
	for _, name := range sortedKeys(byZone) {
		z := zone{Name: name, All: len(byZone[name])}
		for _, n := range byZone[name] {
			t := tile{Node: n.Name, Highlighted: highlight(n)}
			if t.Highlighted {
				z.In++
			}
			if len(all) <= maxTiles {
				z.Tiles = append(z.Tiles, t)
			}
		}
		layout.Zones = append(layout.Zones, z)
	}
	return layout
}
