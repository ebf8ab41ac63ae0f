package chart

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"text/template/parse"
)

// Lines maps the rendered lines of a template to its source lines. The zero value maps every line to
// the whole file.
type Lines struct {
	of    []int // source line for each rendered line, indexed from 0
	total int   // number of source lines
}

// Region returns the first and last source line that produced a range of rendered lines. All lines
// count from 1.
func (l *Lines) Region(from, to int) (first, last int) {
	first, last = 0, 0
	for line := from; line <= to && line <= len(l.of); line++ {
		if source := l.of[line-1]; source > 0 {
			if first == 0 || source < first {
				first = source
			}
			last = max(last, source)
		}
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
		if err == nil {
			lines.of = readMarks(normalizeSeparators(marked[t.name]), strings.Count(t.Text, "\n"))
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
	var of []int
	current := 0
	for line := range strings.SplitSeq(text, "\n") {
		marks := mark.FindAllStringSubmatch(line, -1)
		source := current
		for i, m := range marks {
			current, _ = strconv.Atoi(m[1]) // the pattern matches only digits
			if i == 0 || source == 0 {
				source = current
			}
		}
		of = append(of, source)
	}
	return of
}

// withMarks inserts a marker before each line of text and each action. It returns a source that does
// not parse unchanged.
func withMarks(source string) string {
	tree := parse.New("template")
	tree.Mode = parse.SkipFuncCheck
	trees := map[string]*parse.Tree{}
	if _, err := tree.Parse(source, "", "", trees); err != nil {
		return source
	}
	m := &marker{source: source}
	m.markList(tree.Root)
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
