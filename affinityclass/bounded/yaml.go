package bounded

import (
	"bytes"
	"fmt"

	"go.yaml.in/yaml/v3"
	sigsyaml "sigs.k8s.io/yaml"
)

// This file converts YAML to JSON with a limit on alias expansion.

// Repeated is the maximum number of bytes that aliases may add to a YAML document. Without a
// limit, a few lines can expand to gigabytes of JSON.
const Repeated = 1 << 20

// nodeSize is the fixed cost of a node, chosen so that aliases add at most Elements nodes.
const nodeSize = Repeated / Elements

// YAMLToJSON converts YAML to JSON. It fails if aliases add more than Repeated bytes. Use this
// function or YAMLToJSONStrict for all untrusted YAML.
func YAMLToJSON(text []byte) ([]byte, error) {
	if err := CheckAliases(text); err != nil {
		return nil, err
	}
	return sigsyaml.YAMLToJSON(text)
}

// YAMLToJSONStrict is like YAMLToJSON but also rejects duplicate keys.
func YAMLToJSONStrict(text []byte) ([]byte, error) {
	if err := CheckAliases(text); err != nil {
		return nil, err
	}
	return sigsyaml.YAMLToJSONStrict(text)
}

// CheckAliases returns an error if the aliases in text add more than Repeated bytes. Call it before
// passing untrusted YAML to a library that does its own conversion.
func CheckAliases(text []byte) error {
	if bytes.IndexByte(text, '&') < 0 || bytes.IndexByte(text, '*') < 0 {
		return nil // an alias (*) needs an anchor (&)
	}

	var root yaml.Node
	if err := yaml.Unmarshal(text, &root); err != nil {
		return err
	}
	written, expanded := anchorSizes{}.size(&root)
	if expanded-written > Repeated {
		return fmt.Errorf("YAML aliases (*) expand to more than %d bytes; use fewer aliases", Repeated)
	}
	return nil
}

// anchorSizes holds the expanded size of each anchored node.
type anchorSizes map[*yaml.Node]int

// size returns the size of a node as written and with its aliases expanded. A recursive alias
// counts as zero, because the YAML library rejects it anyway.
func (a anchorSizes) size(node *yaml.Node) (written, expanded int) {
	const maxSize = 1 << 40 // prevents overflow: nested aliases grow exponentially
	if node.Kind == yaml.AliasNode {
		return 0, a[node.Alias]
	}

	written = nodeSize + len(node.Value)
	expanded = written
	for _, child := range node.Content {
		childWritten, childExpanded := a.size(child)
		written += childWritten
		expanded = min(expanded+childExpanded, maxSize)
	}

	if node.Anchor != "" {
		a[node] = expanded
	}
	return written, expanded
}

// YAMLValues returns a cheap upper bound on the number of list and map elements in YAML text, not
// counting alias expansion. Every element contains or follows one of the counted characters.
func YAMLValues(text []byte) (values int) {
	for _, sign := range []byte("-:?,[{") {
		values += bytes.Count(text, []byte{sign})
	}
	return values
}
