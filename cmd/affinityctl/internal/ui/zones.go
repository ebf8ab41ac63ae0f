package ui

import (
	"cmp"
	"maps"
	"slices"
)

// zones is a map of the cluster: the nodes of each zone as tiles.
type zones struct {
	Width, Height int
	Zones         []zone
}

type zone struct {
	Name    string
	Y       int // of its line
	In, All int // nodes
	Tiles   []tile
}

type tile struct {
	box
	Text string // its name, where there is room
}

// NameLine is where its text stands.
func (t tile) NameLine() int { return t.Y + 16 }

const (
	zoneLabel  = "topology.kubernetes.io/zone"
	zoneHead   = 22
	mapWidth   = 960
	tileGap    = 6
	fewTiles   = 60  // have their names on them
	mostTiles  = 600 // more nodes than that are told by their number alone
	tileHeight = 24
)

func sorted[V any](of map[string]V) []string { return slices.Sorted(maps.Keys(of)) }

// mapOf draws the nodes by their zones, with those marked that are meant.
func mapOf(nodes []node, meant func(*node) bool) zones {
	by := map[string][]*node{}
	for i := range nodes {
		name := cmp.Or(nodes[i].Labels[zoneLabel], "no zone")
		by[name] = append(by[name], &nodes[i])
	}
	side := tileHeight
	if len(nodes) <= fewTiles {
		side = (mapWidth+tileGap)/6 - tileGap
	}
	found, row := zones{Width: mapWidth}, (mapWidth+tileGap)/(side+tileGap)
	for _, name := range sorted(by) {
		z := zone{Name: name, Y: found.Height + 14, All: len(by[name])}
		for i, n := range by[name] {
			t := tile{box: box{X: i % row * (side + tileGap), Y: found.Height + zoneHead + i/row*(tileHeight+tileGap), W: side, H: tileHeight, Name: n.Name, Link: path("nodes", n.Name)}}
			if meant(n) {
				t.Mark = "in"
				z.In++
			}
			if side > tileHeight {
				t.Text = t.Short(side / 8)
			}
			if len(nodes) <= mostTiles {
				z.Tiles = append(z.Tiles, t)
			}
		}
		found.Height += zoneHead + (len(z.Tiles)+row-1)/row*(tileHeight+tileGap) + 2*tileGap
		found.Zones = append(found.Zones, z)
	}
	found.Height -= 3 * tileGap
	return found
}
