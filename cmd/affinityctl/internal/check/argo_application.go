package check

import (
	"maps"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file reports on Argo CD's Applications and ApplicationSets. Package argocd renders their sources.

// The kinds with which Argo CD deploys objects.
var (
	ArgoApplication    = schema.GroupKind{Group: "argoproj.io", Kind: "Application"}
	argoApplicationSet = schema.GroupKind{Group: "argoproj.io", Kind: "ApplicationSet"}
)

// argoItem is what a check knows about an Application or ApplicationSet.
type argoItem struct {
	namespace     *lineage.Object // from managedNamespaceMetadata; nil if that is not set
	namespacePath *field.Path
	// unavailable and failures say why sources were not checked: they are not local files, or they
	// could not be rendered.
	unavailable, failures []string
}

// readArgoItem reads an Application or ApplicationSet, whose sources count as unavailable for now.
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
		return nil, errorAt(document, err)
	}
	item := &argoItem{unavailable: []string{"the Applications that a chart renders are not followed; pipe the chart's output to -f -, and pass the repository with another -f"}}
	spec, path := object.Spec.applicationSpec, field.NewPath("spec")
	if document.Object.GroupKind == argoApplicationSet {
		spec, path = object.Spec.Template.Spec, path.Child("template", "spec")
		item.unavailable = []string{"generators are not run; pipe the output of argocd appset generate -o yaml to -f -"}
	}
	if metadata := spec.SyncPolicy.Metadata; metadata != nil {
		if document.Object.GroupKind == argoApplicationSet {
			templated := func(key, value string) bool { return strings.Contains(key+value, "{{") }
			maps.DeleteFunc(metadata.Labels, templated)
			maps.DeleteFunc(metadata.Annotations, templated)
		}
		item.namespace = &lineage.Object{GroupKind: state.Namespace, Name: spec.Destination.Namespace, Labels: metadata.Labels, Annotations: metadata.Annotations}
		item.namespacePath = path.Child("syncPolicy", "managedNamespaceMetadata")
	}
	return item, nil
}

// Document returns the item's object. It has JSON only if it is a policy object, a Namespace, a release
// or an Application.
func (i *Item) Document() *manifest.Document { return &i.document }

// ManagedNamespace returns the name, labels and annotations that an Application gives its destination
// namespace, or nil.
func (i *Item) ManagedNamespace() *lineage.Object { return i.argo.namespace }

// MarkFollowed records that the sources of an Application are checked too, except for the given reasons.
func (i *Item) MarkFollowed(unavailable, failures []string) {
	i.argo.unavailable, i.argo.failures = unavailable, failures
}

// MarkDerived makes the item inform the verdicts without getting one.
func (i *Item) MarkDerived() { i.derived = true }

// SetApplication records the Application that deploys the item.
func (i *Item) SetApplication(name string) { i.application = name }

// addArgoItem validates managedNamespaceMetadata and reports the sources that were not checked. Like
// an unrendered chart, an unavailable source is Unknown only if the user asked about a class or for
// strictness.
func (c *checker) addArgoItem(report *Report, item *Item) {
	argo, object := item.argo, item.document.Object
	title := objectTitle(&Result{Object: audit.ObjectOf(&item.document)})
	if argo.namespace != nil {
		for _, mistake := range review.KeyMistakes(argo.namespace) {
			report.Warn(title + ": managedNamespaceMetadata: " + mistake.Problem + "; " + mistake.Fix.Text)
		}
		if broken := validateNamespaceMetadata(argo.namespacePath, argo.namespace); len(broken) > 0 {
			report.Add(item.result(nil, new(review.Malformed(review.Subject{Kind: object.Kind, Namespace: object.Namespace, Name: object.Name}, NamespaceMalformed, broken))))
		}
	}
	for _, why := range argo.failures {
		report.Add(item.notChecked("", why))
	}
	for _, why := range argo.unavailable {
		if c.in.Class+c.in.ChartClass != "" || c.in.Strict {
			report.Add(item.notChecked("", why))
		} else {
			report.addGap(gap("NAMES: not checked: "+why), title)
		}
	}
}
