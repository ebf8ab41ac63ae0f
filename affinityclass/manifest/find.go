package manifest

import (
	"regexp"
	"strconv"

	"go.yaml.in/yaml/v3"
)

var step = regexp.MustCompile(`[^.\[\]]+`)

// Find is the node at a path such as spec.replsets[0].arbiter, or the last one on the way that
// is there, and how many steps are missing.
func Find(node *yaml.Node, path string) (found *yaml.Node, missing int) {
	steps := step.FindAllString(path, -1)
	for i, step := range steps {
		next := child(node, step)
		if next == nil {
			return node, len(steps) - i
		}
		node = next
	}
	return node, 0
}

// child is what a step leads to, nil when it is not there.
func child(node *yaml.Node, step string) *yaml.Node {
	switch node.Kind {
	case yaml.MappingNode:
		for i := 0; i+1 < len(node.Content); i += 2 {
			if node.Content[i].Value == step && node.Content[i+1].Tag != "!!null" {
				return node.Content[i+1]
			}
		}
	case yaml.SequenceNode:
		if n, err := strconv.Atoi(step); err == nil && n >= 0 && n < len(node.Content) {
			return node.Content[n]
		}
	}
	return nil
}

// LineOf is the line of the file where the value at a path stands, or the last one on the way
// that is there. The text has one object.
func (t Text) LineOf(path string) int {
	var root yaml.Node
	if yaml.Unmarshal(t.text, &root) != nil || len(root.Content) == 0 {
		return t.line
	}
	node, _ := Find(root.Content[0], path)
	return t.line + node.Line - 1
}
