package chart

import (
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// region is the position of a YAML value in rendered text. Lines count from 1.
type region struct {
	from, to int
	indent   int      // indentation of its fields
	missing  int      // number of path segments that do not exist
	fields   []string // keys, if the value is a mapping
}

// locate finds the value at a path in the document between two rendered lines, or its deepest
// existing parent.
func (t *Template) locate(from, to int, path string) region {
	lines := strings.SplitAfter(t.Text, "\n")
	to = min(to, len(lines))
	whole := region{from: from, to: to}
	var root yaml.Node
	if from < 1 || from > to || yaml.Unmarshal([]byte(strings.Join(lines[from-1:to], "")), &root) != nil || len(root.Content) == 0 {
		return whole
	}
	node, missing := manifest.Find(root.Content[0], path)
	return nodeRegion(node, from, missing)
}

func nodeRegion(node *yaml.Node, from, missing int) region {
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
