package ui

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
)

// zones is an SVG map of the cluster that shows each node as a tile, grouped by zone. Sizes are in pixels.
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
func (t tile) NameLine() int {
	const baseline = 16 // from the top of the tile
	return t.Y + baseline
}

const (
	zoneLabel = "topology.kubernetes.io/zone"

	mapWidth   = 960
	zoneHead   = 22 // height of a zone's label
	tileHeight = 24
	tileGap    = 6

	maxLabelledTiles = 60  // above this, tiles have no names
	maxTiles         = 600 // above this, only counts are shown
	labelledPerRow   = 6
	characterWidth   = 8
)

func sortedKeys[V any](of map[string]V) []string { return slices.Sorted(maps.Keys(of)) }

// zoneMap lays out the nodes by zone, and highlights those for which highlight returns true.
func zoneMap(all []nodes.Node, highlight func(*nodes.Node) bool) zones {
	byZone := map[string][]*nodes.Node{}
	for i := range all {
		name := cmp.Or(all[i].Labels[zoneLabel], "no zone")
		byZone[name] = append(byZone[name], &all[i])
	}

	// The tiles of a small cluster are wide enough for a name. Otherwise they are squares.
	showsNames := len(all) <= maxLabelledTiles
	tileWidth := tileHeight
	if showsNames {
		tileWidth = (mapWidth+tileGap)/labelledPerRow - tileGap
	}
	perRow := (mapWidth + tileGap) / (tileWidth + tileGap)

	layout := zones{Width: mapWidth}
	for _, name := range sortedKeys(byZone) {
		const labelBaseline = 14 // from the top of the zone
		top := layout.Height
		z := zone{Name: name, Y: top + labelBaseline, All: len(byZone[name])}
		for i, n := range byZone[name] {
			row, column := i/perRow, i%perRow
			t := tile{box: box{
				X:    column * (tileWidth + tileGap),
				Y:    top + zoneHead + row*(tileHeight+tileGap),
				W:    tileWidth,
				H:    tileHeight,
				Name: n.Name,
				Link: path("nodes", n.Name),
			}}
			if highlight(n) {
				t.Mark = "in"
				z.In++
			}
			if showsNames {
				t.Text = t.Short(tileWidth / characterWidth)
			}
			if len(all) <= maxTiles {
				z.Tiles = append(z.Tiles, t)
			}
		}

		rows := (len(z.Tiles) + perRow - 1) / perRow
		layout.Height += zoneHead + rows*(tileHeight+tileGap) + 2*tileGap
		layout.Zones = append(layout.Zones, z)
	}

	layout.Height -= 3 * tileGap // the gaps below the last row and the last zone
	return layout
}
