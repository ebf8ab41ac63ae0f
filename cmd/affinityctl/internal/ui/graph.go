package ui

import (
	"cmp"
	"slices"

	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/releases"
)

// graph is the layout of an SVG ownership graph: boxes in columns, connected by lines. Sizes are in
// pixels.
type graph struct {
	Width, Height int
	Boxes         []box
	Lines         []line
	More          int // Pods that are not drawn
}

type box struct {
	X, Y, W, H       int
	Kind, Name, Link string
	Mark             string // the CSS class: kept, warned or denied
}

type line struct{ X1, Y1, X2, Y2, Middle int }

const (
	boxWidth, boxHeight = 192, 36
	gapX, gapY          = 40, 8
	maxGraphRows        = 60
)

// tree is an object with the objects that it owns.
type tree struct {
	box
	below []*tree
}

func (t *tree) child(b box) *tree {
	at := slices.IndexFunc(t.below, func(c *tree) bool { return c.Kind == b.Kind && c.Name == b.Name })
	if at < 0 {
		at, t.below = len(t.below), append(t.below, &tree{box: b})
	}
	return t.below[at]
}

// lineageGraph lays out the graph from a release to its Pods and their nodes.
func lineageGraph(parts []releases.Part) graph {
	root, drawn, g := &tree{}, 0, graph{}
	makers := podOwners(parts)
	for i := range parts {
		p := &parts[i]
		if p.Path != "" && makers[[2]string{p.Object.Kind, p.Object.Name}] {
			continue // the template's Pods are drawn instead
		}
		if drawn == maxGraphRows {
			g.More++
			continue
		}
		drawn++
		at := root
		branches := branchesOf(p)
		for _, branch := range branches[:min(1, len(branches))] {
			for _, h := range slices.Backward(branch.Hops) {
				at = at.child(box{Kind: h.Kind, Name: h.Name})
			}
		}
		if at.Mark = partChip(p).Kind; p.Path == "" && p.Node == "" && at.Mark != "denied" {
			at.Mark = "warned"
		}
		if p.Node != "" {
			at.child(box{Kind: "Node", Name: p.Node, Link: path("nodes", p.Node), Mark: map[bool]string{true: "warned"}[p.Outside]})
		}
	}
	g.place(root, 0, 0)
	return g
}

func branchesOf(p *releases.Part) []lineagecmd.Branch {
	if p.Lineage == nil {
		return nil
	}
	return p.Lineage.Branches
}

// podOwners returns the objects in the lineage of any Pod, by kind and name.
func podOwners(parts []releases.Part) map[[2]string]bool {
	makers := map[[2]string]bool{}
	for i := range parts {
		for _, b := range branchesOf(&parts[i]) {
			for _, h := range b.Hops {
				key := [2]string{h.Kind, h.Name}
				makers[key] = makers[key] || parts[i].Path == ""
			}
		}
	}
	return makers
}

// place positions the children of t in the column depth, starting at y, and returns the next free y.
func (g *graph) place(t *tree, depth, y int) int {
	top := y
	for _, c := range t.below {
		c.X, c.W, c.H = depth*(boxWidth+gapX), boxWidth, boxHeight
		from := y
		y = max(g.place(c, depth+1, y), from+boxHeight+gapY)
		c.Y = from
		if len(c.below) > 0 {
			c.Y = (c.below[0].Y + c.below[len(c.below)-1].Y) / 2
		}
		g.Boxes = append(g.Boxes, c.box)
		g.Width, g.Height = max(g.Width, c.X+boxWidth), max(g.Height, c.Y+boxHeight)
		for _, next := range c.below {
			x := c.X + boxWidth
			g.Lines = append(g.Lines, line{x, c.Y + boxHeight/2, next.X, next.Y + boxHeight/2, x + gapX/2})
		}
	}
	return cmp.Or(y, top)
}

// Short returns the name, with its middle elided if it has more than longest characters.
func (b box) Short(longest int) string {
	if letters := []rune(b.Name); len(letters) > longest {
		return string(letters[:longest/2]) + "…" + string(letters[len(letters)-longest/2:])
	}
	return b.Name
}

// TextX returns the left edge of the box's text.
func (b box) TextX() int { return b.X + 10 }

// KindY returns the baseline of the kind.
func (b box) KindY() int { return b.Y + 14 }

// NameY returns the baseline of the name.
func (b box) NameY() int { return b.Y + 28 }

// OuterWidth returns the width including the border.
func (g graph) OuterWidth() int { return g.Width + 2 }

// OuterHeight returns the height including the border.
func (g graph) OuterHeight() int { return g.Height + 2 }
