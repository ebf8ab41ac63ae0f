package manifest

import (
	"regexp"
	"strconv"

	"go.yaml.in/yaml/v3"
)

// This file finds the position of a field in a YAML document, so that a message can cite its line.

var pathSegment = regexp.MustCompile(`[^.\[\]]+`)

// Find returns the node at a path such as spec.replsets[0].arbiter. If the path does not exist, it
// returns the deepest node on it that does, and the number of missing segments.
func Find(node *yaml.Node, path string) (found *yaml.Node, missing int) {
	steps := pathSegment.FindAllString(path, -1)
	for i, step := range steps {
		next := childNode(node, step)
		if next == nil {
			return node, len(steps) - i
		}
		node = next
	}
	return node, 0
}

// childNode returns the child with the given key or index, or nil if it is absent.
func childNode(node *yaml.Node, step string) *yaml.Node {
	switch node.Kind {
	case yaml.MappingNode:
		// Content alternates between keys and values. A null value counts as absent.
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

// LineOf returns the line in the file of the value at a path, or of its deepest existing parent.
// The text must hold a single object.
func (t Text) LineOf(path string) int {
	root := parseYAMLNode(t.text)
	if root == nil {
		return t.line
	}
	node, _ := Find(root, path)
	return t.line + node.Line - 1
}

// parseYAMLNode returns the top-level node of a YAML document, or nil if the text is empty or invalid.
func parseYAMLNode(text []byte) *yaml.Node {
	var document yaml.Node
	if err := yaml.Unmarshal(text, &document); err != nil || len(document.Content) == 0 {
		return nil
	}
	return document.Content[0]
}
