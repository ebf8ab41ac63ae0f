package lineage_test

import (
	"slices"
	"testing"

	"github.com/cozystack/affinityclass/lineage"
)

// The server caches stripped metadata and the CLI reads all of it. Both must find the same deployer.
func TestDeployerOf_SameOnStrippedMetadata(t *testing.T) {
	type pairs = map[string]string
	chart := pairs{"app.kubernetes.io/managed-by": "Helm", "app.kubernetes.io/instance": "web"}
	for name, c := range map[string]struct {
		labels, annotations pairs
		want                string
	}{
		"no tool":                   {labels: pairs{"app.kubernetes.io/instance": "web"}},
		"Helm's annotation":         {annotations: pairs{"meta.helm.sh/release-name": "web"}, want: "Helm release web"},
		"a chart's labels":          {labels: chart, want: "Helm release web"},
		"Flux's label":              {labels: pairs{lineage.LabelFluxName: "web"}, want: "Helm release web"},
		"Argo CD's instance label":  {labels: pairs{"argocd.argoproj.io/instance": "shop"}, want: "Argo CD application shop"},
		"a Flux Kustomization":      {labels: pairs{"kustomize.toolkit.fluxcd.io/name": "apps"}, want: "Flux Kustomization apps"},
		"a chart that Argo renders": {chart, pairs{"argocd.argoproj.io/tracking-id": "shop:apps/Deployment:shop/web"}, "Argo CD application shop"},
	} {
		t.Run(name, func(t *testing.T) {
			whole := lineage.DeployerOf(c.labels, c.annotations).String()
			stripped := lineage.DeployerOf(lineage.OwnerLabels(c.labels), lineage.OwnerAnnotations(c.annotations)).String()
			if whole != c.want || stripped != c.want {
				t.Errorf("got %q from all metadata and %q from the stripped metadata, want %q", whole, stripped, c.want)
			}
		})
	}
}

// The server decodes only these keys of a release or an owner, and its fixes must still point to Git.
func TestReleaseKeys_IncludeThoseOfGitOpsTools(t *testing.T) {
	for _, key := range []string{"kustomize.toolkit.fluxcd.io/name", "argocd.argoproj.io/instance", "argocd.argoproj.io/tracking-id"} {
		if !slices.Contains(lineage.ReleaseKeys(), key) {
			t.Errorf("%s is dropped", key)
		}
	}
}
