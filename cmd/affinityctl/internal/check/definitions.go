package check

import (
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/workload"
)

// Define infers a table entry from each CustomResourceDefinition among the documents, unless the table
// already has its kind.
func (k *Kinds) Define(documents []manifest.Document) error {
	for i := range documents {
		if documents[i].Object.GroupKind != (schema.GroupKind{Group: "apiextensions.k8s.io", Kind: "CustomResourceDefinition"}) {
			continue
		}
		entry, err := workload.OfDefinition(documents[i].JSON)
		if err != nil {
			return errorAt(&documents[i], err)
		}
		if !k.Custom.Has(schema.GroupKind{Group: entry.Group, Kind: entry.Kind}) {
			k.Custom = k.Custom.With(entry)
		}
	}
	return nil
}
