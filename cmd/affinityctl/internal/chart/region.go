package chart

import (
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// region is a value in a rendered text: its lines, counted from 1, and where its
// fields stand.
type region struct {
	from, to int
	indent   int      // blanks in front of its fields
	missing  int      // how many steps of the path were not there
	fields   []string // of an object
}

// locate finds the value at a path of the document between two lines of the text, or
// the last one on the way that is there.
func (t *Template) locate(from, to int, path string) region {
	lines := strings.SplitAfter(t.Text, "\n")
	to = min(to, len(lines))
	whole := region{from: from, to: to}
	var root yaml.Node
	if from < 1 || from > to || yaml.Unmarshal([]byte(strings.Join(lines[from-1:to], "")), &root) != nil || len(root.Content) == 0 {
		return whole
	}
	node, missing := manifest.Find(root.Content[0], path)
	return within(node, from, missing)
}

func within(node *yaml.Node, from, missing int) region {
	r := region{from: from - 1 + node.Line, to: from - 1 + lastLine(node), indent: node.Column - 1, missing: missing}
	if node.Kind == yaml.MappingNode {
		for i := 0; i+1 < len(node.Content); i += 2 {
			r.fields = append(r.fields, node.Content[i].Value)
		}
	}
	return r
}

func lastLine(node *yaml.Node) int {
	last := node.Line
	if node.Kind == yaml.ScalarNode && node.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 {
		last += strings.Count(strings.TrimRight(node.Value, "\n"), "\n") + 1
	}
	for _, below := range node.Content {
		last = max(last, lastLine(below))
	}
	return last
}
