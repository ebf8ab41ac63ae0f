package ui

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/workloads"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file lays out the ownership graph on the page of a release, such as HelmRelease, Deployment, ReplicaSet, Pod and
// Node from left to right. Its input is the release's parts, each of which is a Pod or a Pod template. lineageGraph
// merges their chains of owners into a tree, and place gives each box of the tree its position.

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
	Mark             string // the CSS class, from colours
}

// line is a curve between two boxes. Middle is the x coordinate of its control points.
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

// child returns the subtree with the kind and name of b, and adds it if there is none.
func (t *tree) child(b box) *tree {
	for _, c := range t.below {
		if c.Kind == b.Kind && c.Name == b.Name {
			return c
		}
	}
	added := &tree{box: b}
	t.below = append(t.below, added)
	return added
}

// lineageGraph lays out the graph from a release to its Pods and their nodes. nodePath returns the link of a Pod's node.
func lineageGraph(parts []workloads.Part, nodePath func(workloads.Part) string) graph {
	var g graph
	root := &tree{}
	owners := podOwners(parts)
	drawn := 0
	for i := range parts {
		part := &parts[i]
		if isTemplate(part) && owners[objectKey{part.Object.Kind, part.Object.Name}] {
			continue // the template's Pods are drawn instead
		}
		if drawn == maxGraphRows {
			g.More++
			continue
		}
		drawn++
		root.addPart(part, nodePath(*part))
	}

	g.place(root, 0, 0) // the root itself is not drawn
	return g
}

// addPart adds a Pod or template below its chain of owners, and a Pod's node below the Pod.
func (t *tree) addPart(part *workloads.Part, nodeLink string) {
	// Hops starts with the part's own object and ends with its topmost owner, so the backward loop leaves leaf at the
	// box of the part. A part without a lineage gets no box: leaf stays at the root, which is not drawn.
	leaf := t
	if branches := branchesOf(part); len(branches) > 0 { // of an ambiguous lineage, only the first branch is drawn
		for _, hop := range slices.Backward(branches[0].Hops) {
			leaf = leaf.child(box{Kind: hop.Kind, Name: hop.Name})
		}
	}

	severity := part.Labels()[0].Severity // of its verdict
	if isPendingPod := !isTemplate(part) && part.Node == ""; isPendingPod {
		severity = min(severity, output.Uncertain)
	}
	leaf.Mark = colours[severity]

	if part.Node != "" {
		node := box{Kind: "Node", Name: part.Node, Link: nodeLink}
		if part.Outside {
			node.Mark = colours[output.Uncertain]
		}
		leaf.child(node)
	}
}

// isTemplate reports whether a part is a Pod template. Only a template has a path within its object.
func isTemplate(p *workloads.Part) bool { return p.Path != "" }

func branchesOf(p *workloads.Part) []describe.Branch {
	if p.Lineage == nil {
		return nil
	}
	return p.Lineage.Branches
}

type objectKey struct{ kind, name string }

// podOwners returns the objects in the lineage of any Pod.
func podOwners(parts []workloads.Part) map[objectKey]bool {
	owners := map[objectKey]bool{}
	for i := range parts {
		if isTemplate(&parts[i]) {
			continue
		}
		for _, branch := range branchesOf(&parts[i]) {
			for _, hop := range branch.Hops {
				owners[objectKey{hop.Kind, hop.Name}] = true
			}
		}
	}
	return owners
}

// place positions the children of t in the column depth, starting at y, and returns the next free y.
// Each leaf gets a row of its own, and an owner is centred between its first and last child:
//
//	              ┌─ Pod a
//	ReplicaSet ───┤
//	              └─ Pod b
func (g *graph) place(t *tree, depth, y int) int {
	for _, c := range t.below {
		c.X = depth * (boxWidth + gapX)
		c.Y = y
		c.W, c.H = boxWidth, boxHeight

		belowOwnRow := y + boxHeight + gapY
		belowChildren := g.place(c, depth+1, y)
		y = max(belowOwnRow, belowChildren)
		if len(c.below) > 0 {
			c.Y = (c.below[0].Y + c.below[len(c.below)-1].Y) / 2
		}

		g.Boxes = append(g.Boxes, c.box)
		g.Width = max(g.Width, c.X+boxWidth)
		g.Height = max(g.Height, c.Y+boxHeight)

		right := c.X + boxWidth
		for _, next := range c.below {
			g.Lines = append(g.Lines, line{X1: right, Y1: c.Y + boxHeight/2, X2: next.X, Y2: next.Y + boxHeight/2, Middle: right + gapX/2})
		}
	}
	return y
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
