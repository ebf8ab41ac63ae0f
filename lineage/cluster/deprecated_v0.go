package cluster

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/lineage"
)

// ReleaseKind returns an empty HelmRelease for use with a dynamic client.
//
// Deprecated: Use [lineage.HelmRelease].
func ReleaseKind() *unstructured.Unstructured {
	release := &unstructured.Unstructured{}
	release.SetGroupVersionKind(lineage.HelmRelease.WithVersion("v2"))
	return release
}

// ReleaseObject converts a HelmRelease to a lineage object.
//
// Deprecated: Use [lineage.FromMeta] and [lineage.ReadRelease].
func ReleaseObject(release *unstructured.Unstructured) *lineage.Object {
	object := lineage.FromMeta(lineage.HelmRelease, release)
	object.Release = lineage.ReadRelease(release.Object)
	delete(object.Annotations, corev1.LastAppliedConfigAnnotation)
	return object
}
