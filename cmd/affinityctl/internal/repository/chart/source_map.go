package chart

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"text/template/parse"
)

// This file finds the template line that produced each rendered line. It renders the chart again with a
// marker, shown here as <N>, before each line of text and each action:
//
//	marked template                          output
//	<1>spec:                                 <1>spec:
//	<2>  selector: <2>{{ include "labels" }} <2>  selector: <2>
//	                                             app: web
//
// The last line of the output has no marker, so it belongs to the previous one, line 2.

// Lines maps the rendered lines of a template to its source lines. The zero value maps every line to
// the whole file.
type Lines struct {
	sourceLines []int // element i is the source line of rendered line i+1, or 0 if that is not known
	total       int   // number of source lines
}

// Region returns the first and last source line that produced a range of rendered lines. All lines
// count from 1. If no line of the range has a known source, it returns the whole file.
func (l *Lines) Region(from, to int) (first, last int) {
	for line := from; line <= min(to, len(l.sourceLines)); line++ {
		source := l.sourceLines[line-1]
		if source == 0 {
			continue // the line comes before the first marker
		}
		if first == 0 || source < first {
			first = source
		}
		last = max(last, source)
	}

	if first == 0 {
		return 1, max(1, l.total)
	}
	return first, last
}

// Lines returns the line mapping of each template, by file. It renders the chart again with line
// markers inserted into the templates. A template gets no mapping if that changes its number of
// lines, for example because it generates random text or measures its own output.
func (c *Chart) Lines(templates []Template) map[string]*Lines {
	totals := map[string]int{}
	marked, err := c.render(func(name, source string) string {
		totals[name] = strings.Count(strings.TrimRight(source, "\n"), "\n") + 1
		return withMarks(source)
	})

	found := map[string]*Lines{}
	for _, t := range templates {
		lines := &Lines{total: totals[t.name]}
		if err == nil { // if the marked chart does not render, every line maps to the whole file
			lines.sourceLines = readMarks(normalizeSeparators(marked[t.name]), strings.Count(t.Text, "\n"))
		}
		found[t.File] = lines
	}
	return found
}

// A marker is a source line number between two Unicode private-use characters, which templates do
// not contain.
const (
	markOpen  = "\ue0f0"
	markClose = "\ue0f1"
)

var mark = regexp.MustCompile(markOpen + `(\d+)` + markClose)

func markOf(line int) string { return fmt.Sprintf("%s%d%s", markOpen, line, markClose) }

// readMarks returns the source line of each rendered line, or nil if the text does not have the
// expected number of newlines. A line without a marker belongs to the previous marker.
func readMarks(text string, newlines int) []int {
	if strings.Count(text, "\n") != newlines {
		return nil
	}

	var sourceLines []int
	lastMark := 0
	for line := range strings.SplitSeq(text, "\n") {
		source := lastMark
		for i, match := range mark.FindAllStringSubmatch(line, -1) {
			lastMark, _ = strconv.Atoi(match[1]) // the pattern matches only digits
			if i == 0 || source == 0 {
				source = lastMark // the first marker of a line counts
			}
		}
		sourceLines = append(sourceLines, source)
	}
	return sourceLines
}

// withMarks inserts a marker before each line of text and each action. If the source does not parse, it is
// returned unchanged.
func withMarks(source string) string {
	tree := parse.New("template")
	tree.Mode = parse.SkipFuncCheck
	trees := map[string]*parse.Tree{}
	if _, err := tree.Parse(source, "", "", trees); err != nil {
		return source
	}

	m := &marker{source: source}
	m.markList(tree.Root)

	// The parser has moved each define block to a tree of its own. Write those back without markers.
	var b strings.Builder
	for name, other := range trees {
		if other != tree {
			fmt.Fprintf(&b, "{{define %q}}%s{{end}}", name, other.Root)
		}
	}
	return b.String() + tree.Root.String()
}

// marker inserts line markers into a parsed template.
type marker struct{ source string }

// lineAt returns the source line of a position, from 1.
func (m *marker) lineAt(at parse.Pos) int { return 1 + strings.Count(m.source[:int(at)], "\n") }

// markList marks the text nodes of a list and inserts a marker before each action.
func (m *marker) markList(list *parse.ListNode) {
	if list == nil {
		return
	}
	var nodes []parse.Node
	for _, node := range list.Nodes {
		switch node := node.(type) {
		case *parse.TextNode:
			node.Text = []byte(m.markText(node))
		case *parse.IfNode:
			m.markBranch(&node.BranchNode)
		case *parse.RangeNode:
			m.markBranch(&node.BranchNode)
		case *parse.WithNode:
			m.markBranch(&node.BranchNode)
		case *parse.ActionNode, *parse.TemplateNode:
			nodes = append(nodes, &parse.TextNode{NodeType: parse.NodeText, Text: []byte(markOf(m.lineAt(node.Position())))})
		}
		nodes = append(nodes, node)
	}
	list.Nodes = nodes
}

func (m *marker) markBranch(branch *parse.BranchNode) {
	m.markList(branch.List)
	m.markList(branch.ElseList)
}

// markText returns the node's text with a marker at the start of each line.
func (m *marker) markText(node *parse.TextNode) string {
	line := m.lineAt(node.Pos)
	var b strings.Builder
	for i, piece := range strings.SplitAfter(string(node.Text), "\n") {
		if piece != "" {
			b.WriteString(markOf(line + i))
		}
		b.WriteString(piece)
	}
	return b.String()
}
