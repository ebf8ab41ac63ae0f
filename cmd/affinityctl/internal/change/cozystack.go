package change

import (
	"context"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/apply"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
)

// This file turns the change of a Cozystack application into that of its HelmRelease. Cozystack does not store an
// application: it is a view of the release, whose values are its spec.

// annotationPrefix is put before the annotations of an application when Cozystack stores them on its release.
const annotationPrefix = "apps.cozystack.io-"

func identityOf(application *manifest.Document) lineage.Application {
	object := application.Object
	return lineage.Application{Group: object.Group, Kind: object.Kind, Name: object.Name}
}

// storedRelease returns the HelmRelease of an application, or nil if there is none.
func storedRelease(ctx context.Context, in *source.Inventory, application *manifest.Document) (*manifest.Document, error) {
	namespace := application.Object.Namespace
	release := identityOf(application).Release(in.State().Releases().Releases([]string{namespace}))
	if release == nil {
		return nil, nil
	}
	return in.Evaluator.Objects().Get(ctx, state.HelmRelease, namespace, release.Name)
}

// mergeIntoRelease returns the HelmRelease that results from applying an application. stored is the current
// release, or nil. The function converts the release to an application, merges the manifest into that, and
// writes the merged spec back as the release's values.
func mergeIntoRelease(merger *apply.Merger, stored, application *manifest.Document) (*manifest.Document, error) {
	release := newRelease(application)
	if stored != nil {
		if err := release.UnmarshalJSON(stored.JSON); err != nil {
			return nil, err
		}
	}
	view, err := viewOf(release, application)
	if err != nil {
		return nil, err
	}

	applied, err := mergeStored(merger, view, application)
	if err != nil {
		return nil, err
	}
	var result unstructured.Unstructured
	if err := result.UnmarshalJSON(applied.JSON); err != nil {
		return nil, err
	}

	if err := unstructured.SetNestedField(release.Object, result.Object["spec"], "spec", "values"); err != nil {
		return nil, err
	}
	return documentOf(application.File, release)
}

// newRelease returns the release of a new application, without values. Its name follows Cozystack's convention.
func newRelease(application *manifest.Document) *unstructured.Unstructured {
	object := application.Object
	release := &unstructured.Unstructured{}
	release.SetGroupVersionKind(state.Lookup(state.HelmRelease).GroupVersionKind)
	release.SetNamespace(object.Namespace)
	release.SetName(strings.ToLower(object.Kind) + "-" + object.Name)
	release.SetLabels(identityOf(application).Labels())
	return release
}

// viewOf returns the application that Cozystack shows for a release.
func viewOf(release *unstructured.Unstructured, application *manifest.Document) (*manifest.Document, error) {
	values, _, err := unstructured.NestedMap(release.Object, "spec", "values")
	if err != nil {
		return nil, err
	}
	spec := map[string]any{}
	for key, value := range values {
		if !strings.HasPrefix(key, "_") { // the platform and the server set those
			spec[key] = value
		}
	}
	annotations := map[string]string{}
	for key, value := range release.GetAnnotations() {
		if own, isOwn := strings.CutPrefix(key, annotationPrefix); isOwn {
			annotations[own] = value
		}
	}

	view := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
	view.SetGroupVersionKind(application.Object.WithVersion("v1alpha1"))
	view.SetNamespace(application.Object.Namespace)
	view.SetName(application.Object.Name)
	view.SetAnnotations(annotations)
	return documentOf(application.File, view)
}
