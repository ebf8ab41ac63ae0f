package manifest

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
	"go.yaml.in/yaml/v3"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// This file detects duplicate keys in manifests.

// maxYAMLValues limits the memory for parsing a dense document, which needs hundreds of bytes for each
// value. It is one value for each byte of the largest request that the API server accepts.
const maxYAMLValues = 3 << 20

// convertYAML converts YAML to JSON and returns the paths of duplicate keys. As in kubectl, the last
// occurrence wins. A key that overrides one merged with "<<" is not a duplicate.
func convertYAML(text []byte) (unique []byte, duplicates []string, err error) {
	// Each value takes at least one byte, so the values of a shorter text need not be counted.
	if len(text) > maxYAMLValues && bounded.YAMLValues(text) > maxYAMLValues {
		message := fmt.Sprintf("the object has more than %d values; the API server accepts at most 3 MiB", maxYAMLValues)
		return nil, nil, explainedError{message, ErrTooLarge}
	}

	unique, err = bounded.YAMLToJSONStrict(text)
	if err == nil {
		return unique, nil, nil
	}

	// The strict conversion also fails on duplicate keys. If the lenient one succeeds, find them.
	unique, err = bounded.YAMLToJSON(text)
	if err != nil {
		return nil, nil, err
	}
	var root yaml.Node
	if err := yaml.Unmarshal(text, &root); err != nil {
		return nil, nil, err
	}
	return unique, duplicateKeys(&root, ""), nil
}

// duplicateKeys returns the paths of the duplicate mapping keys below a node.
func duplicateKeys(node *yaml.Node, path string) (duplicates []string) {
	seen := map[string]bool{}
	for i, child := range node.Content {
		switch {
		case node.Kind == yaml.DocumentNode:
			duplicates = duplicateKeys(child, "")
		case node.Kind == yaml.SequenceNode:
			duplicates = append(duplicates, duplicateKeys(child, fmt.Sprintf("%s[%d]", path, i))...)
		case i%2 == 1: // a value; in a mapping, keys and values alternate
			name := node.Content[i-1].Value
			at := strings.TrimPrefix(path+"."+name, ".")
			if seen[name] {
				duplicates = append(duplicates, at)
			}
			seen[name] = true
			duplicates = append(duplicates, duplicateKeys(child, at)...)
		}
	}
	return duplicates
}

// dedupeJSON removes duplicate fields from a JSON value, keeping the last, and returns their paths.
func dedupeJSON(text []byte) (unique []byte, duplicates []string, err error) {
	if jsontext.Value(text).IsValid() { // this includes a check for duplicate names
		return text, nil, nil
	}

	var content any
	duplicateErrs, err := kjson.UnmarshalStrict(text, &content, kjson.DisallowDuplicateFields)
	if len(duplicateErrs) == 0 || err != nil {
		return text, nil, err
	}

	for _, each := range duplicateErrs {
		var field kjson.FieldError
		if errors.As(each, &field) {
			duplicates = append(duplicates, field.FieldPath())
		}
	}
	unique, err = json.Marshal(content)
	return unique, duplicates, err
}

// pathsInItem returns the paths that lead into the given List item, relative to that item.
func pathsInItem(item int, paths []string) (inside []string) {
	for _, path := range paths {
		if rest, ok := strings.CutPrefix(path, fmt.Sprintf("items[%d].", item)); ok {
			inside = append(inside, rest)
		}
	}
	return inside
}
