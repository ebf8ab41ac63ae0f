package check

import (
	"fmt"

	"k8s.io/apimachinery/pkg/runtime/schema"
	kjson "sigs.k8s.io/json"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/workload"
)

// ReadPaths parses a --paths file, a YAML or JSON object whose "kinds" list describes where custom
// resources keep their scheduling fields. An unknown field or an invalid path is an error.
func ReadPaths(text []byte) ([]workload.Entry, error) {
	converted, err := yaml.YAMLToJSONStrict(text)
	if err != nil {
		return nil, err
	}

	var file struct {
		Kinds []workload.Entry `json:"kinds"`
	}
	problems, err := kjson.UnmarshalStrict(converted, &file)
	if err == nil && len(problems) > 0 {
		err = problems[0]
	}
	if err != nil {
		return nil, err
	}

	if len(file.Kinds) == 0 {
		return nil, fmt.Errorf("kinds: the list is empty")
	}
	for i := range file.Kinds {
		if err := file.Kinds[i].Validate(); err != nil {
			return nil, fmt.Errorf("kinds[%d].%w", i, err)
		}
	}
	return file.Kinds, nil
}

// Define infers a table entry from each CustomResourceDefinition among the documents, unless the table
// already has its kind or the kind creates no Pods.
func (k *Kinds) Define(documents []manifest.Document) error {
	for i := range documents {
		if documents[i].Object.GroupKind != DefinitionKind {
			continue
		}
		entry, err := workload.OfDefinition(documents[i].JSON)
		if err != nil {
			return documents[i].WrapError(err)
		}

		kind := schema.GroupKind{Group: entry.Group, Kind: entry.Kind}
		if !k.Custom.Has(kind) && !isPodless(kind) {
			k.Custom = k.Custom.With(entry)
		}
	}
	return nil
}
