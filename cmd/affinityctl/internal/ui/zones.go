package ui

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
)

// zones is an SVG map of the cluster that shows each node as a tile, grouped by zone.
type zones struct {
	Width, Height int
	Zones         []zone
}

type zone struct {
	Name    string
	Y       int // baseline of the zone's label
	In, All int // numbers of highlighted nodes and of all nodes
	Tiles   []tile
}

type tile struct {
	box
	Text string // the node's name, if it fits
}

// NameLine returns the baseline of the tile's text.
func (t tile) NameLine() int { return t.Y + 16 }

const (
	zoneLabel        = "topology.kubernetes.io/zone"
	zoneHead         = 22
	mapWidth         = 960
	tileGap          = 6
	maxLabelledTiles = 60  // above this, tiles have no names
	maxTiles         = 600 // above this, only counts are shown
	tileHeight       = 24
)

func sortedKeys[V any](of map[string]V) []string { return slices.Sorted(maps.Keys(of)) }

// zoneMap lays out the nodes by zone, and highlights those for which highlight returns true.
func zoneMap(all []nodes.Node, highlight func(*nodes.Node) bool) zones {
	by := map[string][]*nodes.Node{}
	for i := range all {
		name := cmp.Or(all[i].Labels[zoneLabel], "no zone")
		by[name] = append(by[name], &all[i])
	}
	side := tileHeight
	if len(all) <= maxLabelledTiles {
		side = (mapWidth+tileGap)/6 - tileGap
	}
	found, row := zones{Width: mapWidth}, (mapWidth+tileGap)/(side+tileGap)
	for _, name := range sortedKeys(by) {
		z := zone{Name: name, Y: found.Height + 14, All: len(by[name])}
		for i, n := range by[name] {
			t := tile{box: box{X: i % row * (side + tileGap), Y: found.Height + zoneHead + i/row*(tileHeight+tileGap), W: side, H: tileHeight, Name: n.Name, Link: path("nodes", n.Name)}}
			if highlight(n) {
				t.Mark = "in"
				z.In++
			}
			if side > tileHeight {
				t.Text = t.Short(side / 8)
			}
			if len(all) <= maxTiles {
				z.Tiles = append(z.Tiles, t)
			}
		}
		found.Height += zoneHead + (len(z.Tiles)+row-1)/row*(tileHeight+tileGap) + 2*tileGap
		found.Zones = append(found.Zones, z)
	}
	found.Height -= 3 * tileGap
	return found
}
