package change

import (
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/apply"
)

// checkApplication returns an error if a document cannot be part of the change. The document is an application in
// the wide sense: a HelmRelease, a Cozystack application or a workload.
func (c *Change) checkApplication(d *manifest.Document) error {
	object, namespace := d.Object, c.options.Namespace
	fileHasNoNamespace := d.Defaulted

	var err error
	switch {
	case c.options.Delete:
		err = fmt.Errorf("the deletion of %s is not simulated, only that of classes, exemptions, Tenants, Namespaces and Nodes; affinityctl depends lists the Pods that need its Pods", object)
	case fileHasNoNamespace && namespace == "": // kubectl would use the namespace of its current context
		err = fmt.Errorf("%s %s has no namespace; set metadata.namespace, or select a namespace", object.Kind, object.Name)
	case namespace != "" && object.Namespace != namespace:
		err = fmt.Errorf("%s is not in namespace %s, which is selected", object, namespace)
	default:
		return nil
	}
	return d.WrapError(err)
}

// mergeStored returns the result of applying d to the stored object. stored may be nil.
func mergeStored(merger *apply.Merger, stored, d *manifest.Document) (*manifest.Document, error) {
	text := d.JSON
	if stored != nil {
		var err error
		text, err = merger.Merge(stored.JSON, d)
		if err != nil {
			return nil, err
		}
	}

	object := &unstructured.Unstructured{}
	if err := object.UnmarshalJSON(text); err != nil {
		return nil, err
	}
	if object.Object["spec"] == nil && isApplicationKind(d.Object.GroupKind) {
		return nil, fmt.Errorf("%s has no spec", d.Object)
	}
	object.SetNamespace(d.Object.Namespace) // the JSON lacks a namespace that came from -n
	return documentOf(d.File, object)
}

// documentOf converts an object to a Document. file is the name to use in errors.
func documentOf(file string, object *unstructured.Unstructured) (*manifest.Document, error) {
	text, err := object.MarshalJSON()
	if err != nil {
		return nil, err
	}
	return manifest.Served(file, object.GroupVersionKind(), text)
}
