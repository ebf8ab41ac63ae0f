package check

import (
	"maps"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file reports on Argo CD's Applications and ApplicationSets. Package argocd renders their sources.

// argoItem is what a check knows about an Application or ApplicationSet.
type argoItem struct {
	destination   string          // the namespace
	namespace     *lineage.Object // from managedNamespaceMetadata; nil if that is not set
	namespacePath *field.Path
}

// readArgoItem reads an Application or ApplicationSet.
func readArgoItem(document *manifest.Document) (*argoItem, error) {
	type applicationSpec struct {
		Destination struct {
			Namespace string `json:"namespace"`
		} `json:"destination"`
		SyncPolicy struct {
			Metadata *struct {
				Labels      map[string]string `json:"labels"`
				Annotations map[string]string `json:"annotations"`
			} `json:"managedNamespaceMetadata"`
		} `json:"syncPolicy"`
	}
	var object struct {
		Spec struct {
			applicationSpec
			Template struct {
				Spec applicationSpec `json:"spec"`
			} `json:"template"`
		} `json:"spec"`
	}
	if err := kjson.UnmarshalCaseSensitivePreserveInts(document.JSON, &object); err != nil {
		return nil, document.WrapError(err)
	}

	isSet := document.Object.GroupKind == ArgoApplicationSet
	spec := object.Spec.applicationSpec
	path := field.NewPath("spec")
	if isSet {
		spec = object.Spec.Template.Spec
		path = path.Child("template", "spec")
	}

	item := &argoItem{destination: spec.Destination.Namespace}
	metadata := spec.SyncPolicy.Metadata
	if metadata == nil {
		return item, nil
	}

	// An entry with a template parameter cannot be validated before the parameter has its value.
	if isSet {
		templated := func(key, value string) bool { return strings.Contains(key+value, "{{") }
		maps.DeleteFunc(metadata.Labels, templated)
		maps.DeleteFunc(metadata.Annotations, templated)
	}
	item.namespace = &lineage.Object{GroupKind: state.Namespace, Name: item.destination, Labels: metadata.Labels, Annotations: metadata.Annotations}
	item.namespacePath = path.Child("syncPolicy", "managedNamespaceMetadata")
	return item, nil
}

// ManagedNamespace returns the name, labels and annotations that an Application gives its destination
// namespace, or nil.
func ManagedNamespace(application *manifest.Document) *lineage.Object {
	item, err := readArgoItem(application)
	if err != nil {
		return nil // the Application is reported as invalid
	}
	return item.namespace
}

// addArgoItem validates managedNamespaceMetadata.
func (c *checker) addArgoItem(report *Report, item *Item) {
	argo := item.argo
	if argo.namespace == nil {
		return
	}

	title := objectTitle(&Result{Object: inventory.ObjectOf(&item.document)})
	for _, mistake := range review.KeyMistakes(argo.namespace) {
		report.Warn(title + ": managedNamespaceMetadata: " + mistake.Problem + "; " + mistake.Fix.Text)
	}

	if invalid := validateNamespaceMetadata(argo.namespacePath, nil, argo.namespace); len(invalid) > 0 {
		object := item.document.Object
		subject := verdict.Subject{Kind: object.Kind, Namespace: object.Namespace, Name: object.Name}
		verdict := denyNamespace(subject, argo.namespace, invalid)
		report.Add(item.result(nil, &verdict))
	}
}
