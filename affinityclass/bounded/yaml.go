package bounded

import (
	"bytes"
	"fmt"

	"go.yaml.in/yaml/v3"
	sigsyaml "sigs.k8s.io/yaml"
)

// Repeated is how much the aliases of a text in YAML may repeat, in bytes: a few lines of
// it can stand for gigabytes of JSON.
const Repeated = 1 << 20

// nodeSize is what a value counts for beside its text, so that aliases repeat no more than
// Elements of them.
const nodeSize = Repeated / Elements

// YAMLToJSON turns YAML into JSON. An error says what is wrong with the text, or that its
// aliases repeat more than Repeated. Whoever reads YAML that a stranger may have written
// does it by this, or by YAMLToJSONStrict.
func YAMLToJSON(text []byte) ([]byte, error) {
	if err := checkAliases(text); err != nil {
		return nil, err
	}
	return sigsyaml.YAMLToJSON(text)
}

// YAMLToJSONStrict is YAMLToJSON, and refuses a field that stands twice in one object.
func YAMLToJSONStrict(text []byte) ([]byte, error) {
	if err := checkAliases(text); err != nil {
		return nil, err
	}
	return sigsyaml.YAMLToJSONStrict(text)
}

func checkAliases(text []byte) error {
	if bytes.IndexByte(text, '&') < 0 || bytes.IndexByte(text, '*') < 0 {
		return nil
	}
	var root yaml.Node
	if err := yaml.Unmarshal(text, &root); err != nil {
		return err
	}
	if written, all := (anchors{}).size(&root); all-written > Repeated {
		return fmt.Errorf("its aliases (*) repeat more than %d bytes; write less by them", Repeated)
	}
	return nil
}

// anchors are the sizes of what aliases may stand for.
type anchors map[*yaml.Node]int

// size is that of a value as it is written, and with what its aliases stand for. An alias
// within what it stands for counts for nothing: the library refuses it.
func (a anchors) size(node *yaml.Node) (written, all int) {
	const most = 1 << 40 // what aliases of aliases stand for grows without end
	if node.Kind == yaml.AliasNode {
		return 0, a[node.Alias]
	}
	written = nodeSize + len(node.Value)
	all = written
	for _, child := range node.Content {
		w, more := a.size(child)
		written, all = written+w, min(all+more, most)
	}
	if node.Anchor != "" {
		a[node] = all
	}
	return written, all
}

// YAMLValues is not less than how many elements the lists and maps of a text in YAML have, aliases
// apart, told without reading it: each has one of these signs before or in it.
func YAMLValues(text []byte) (values int) {
	for _, sign := range []byte("-:?,[{") {
		values += bytes.Count(text, []byte{sign})
	}
	return values
}
