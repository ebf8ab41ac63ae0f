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

// yamlOnce turns YAML into JSON, in which the last of each field counts that stands twice in
// one object, as for kubectl. It gives the paths of those. A field beside the one that "<<"
// merges takes its place and does not stand twice.
func yamlOnce(text []byte) (once []byte, twice []string, err error) {
	if once, err = bounded.YAMLToJSONStrict(text); err == nil {
		return once, nil, nil
	}
	if once, err = bounded.YAMLToJSON(text); err != nil {
		return nil, nil, err
	}
	var root yaml.Node
	if err := yaml.Unmarshal(text, &root); err != nil {
		return nil, nil, err
	}
	return once, repeated(&root, ""), nil
}

// repeated are the paths of the fields below a node that stand twice in one mapping.
func repeated(node *yaml.Node, path string) (twice []string) {
	seen := map[string]bool{}
	for i, child := range node.Content {
		switch {
		case node.Kind == yaml.DocumentNode:
			twice = repeated(child, "")
		case node.Kind == yaml.SequenceNode:
			twice = append(twice, repeated(child, fmt.Sprintf("%s[%d]", path, i))...)
		case i%2 == 1:
			name := node.Content[i-1].Value
			at := strings.TrimPrefix(path+"."+name, ".")
			if seen[name] {
				twice = append(twice, at)
			}
			seen[name] = true
			twice = append(twice, repeated(child, at)...)
		}
	}
	return twice
}

// jsonOnce is yamlOnce for an object in JSON.
func jsonOnce(text []byte) (once []byte, twice []string, err error) {
	if jsontext.Value(text).IsValid() {
		return text, nil, nil
	}
	var content any
	strict, err := kjson.UnmarshalStrict(text, &content, kjson.DisallowDuplicateFields)
	if len(strict) == 0 || err != nil {
		return text, nil, err
	}
	for _, each := range strict {
		var field kjson.FieldError
		if errors.As(each, &field) {
			twice = append(twice, field.FieldPath())
		}
	}
	once, err = json.Marshal(content)
	return once, twice, err
}

// within are those of the paths that lead into an item of a list.
func within(item int, paths []string) (inside []string) {
	for _, path := range paths {
		if rest, ok := strings.CutPrefix(path, fmt.Sprintf("items[%d].", item)); ok {
			inside = append(inside, rest)
		}
	}
	return inside
}
