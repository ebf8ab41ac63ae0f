package cluster

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestReleaseObject_ReadsMetadataAndSpec(t *testing.T) {
	release := ReleaseKind()
	if got := release.GetAPIVersion() + " " + release.GetKind(); got != "helm.toolkit.fluxcd.io/v2 HelmRelease" {
		t.Errorf("ReleaseKind() is %s", got)
	}
	release.SetName("web")
	release.SetAnnotations(map[string]string{corev1.LastAppliedConfigAnnotation: "{}", "team": "shop"})
	release.Object["spec"] = map[string]any{"targetNamespace": "apps"}

	got := ReleaseObject(release)
	if got.Name != "web" || got.Release.TargetNamespace != "apps" || len(got.Annotations) != 1 {
		t.Errorf("ReleaseObject() = %+v with release %+v", got, got.Release)
	}
}
