package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestLineage_Golden(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, clitest.ShopSnapshot).Kubeconfig(t, "shop")
	for _, tt := range []struct {
		name string
		args []string
		code int
		file string
	}{
		{"text", []string{"pod/web-7c-1"}, 0, "lineage.txt"},
		{"JSON", []string{"pod/web-7c-1", "-o", "json"}, 0, "lineage.json"},
		{"a deleted owner", []string{"pod/orphan"}, 1, "lineage-broken.txt"},
		{"a chain without a release", []string{"pod/stray", "-n", "tenant-acme"}, 0, "lineage-unmanaged.txt"},
		{"a Deployment", []string{"deployments.apps/web"}, 0, "lineage-deployment.txt"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for source, flags := range map[string][]string{"cluster": {"--kubeconfig", cluster}, "files": {"-f", clitest.ShopSnapshot}} {
				args := append([]string{"lineage"}, tt.args...)
				if source == "files" && !strings.Contains(strings.Join(args, " "), "-n ") {
					args = append(args, "-n", "shop")
				}
				code, out, errs := clitest.Invoke(t, "", append(args, flags...)...)
				if code != tt.code || errs != "" {
					t.Errorf("%s: exit code %d, stderr %q", source, code, errs)
				}
				clitest.Golden(t, tt.file, out)
			}
		})
	}
}

func TestLineage_Ambiguous(t *testing.T) {
	t.Parallel()
	const two = `
apiVersion: v1
kind: Pod
metadata:
  name: both
  namespace: shop
  ownerReferences:
  - {apiVersion: v1, kind: ConfigMap, name: a, uid: a}
  - {apiVersion: v1, kind: ConfigMap, name: b, uid: b}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: a, namespace: shop, uid: a, labels: {helm.toolkit.fluxcd.io/name: web}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: b, namespace: shop, uid: b, labels: {helm.toolkit.fluxcd.io/name: plain}}
---
`
	code, out, errs := clitest.Invoke(t, two, "lineage", "pod/both", "-n", "shop", "-f", "-", "-f", clitest.ShopSnapshot)
	if code != 1 || errs != "" {
		t.Errorf("exit code %d: %s", code, errs)
	}
	clitest.Golden(t, "lineage-ambiguous.txt", out)
}

func TestLineage_Errors(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, forbidden string
		args            []string
		code            int
		stderr          string
	}{
		{"a hop", "replicasets", []string{"pod/web-7c-1"}, 4, `could not determine the lineage: read owner ReplicaSet shop/web-7c: forbidden: replicasets.apps "web-7c" is forbidden`},
		{"the release", "helmreleases", []string{"pod/web-7c-1"}, 4, "helmreleases"},
		{"the object itself", "pods", []string{"pod/web-7c-1"}, 4, `cannot get resource "pods"`},
		{"missing object", "", []string{"pod/none"}, 1, "pod/none not found in namespace shop"},
		{"unknown kind", "", []string{"cow/web"}, 2, "no such kind: cow"},
		{"no kind at all", "", []string{"web"}, 2, "is not KIND/NAME"},
		{"not in the files", "", []string{"pod/web-7c-1", "-f", clitest.ShopSnapshot}, 1, "the input files contain no"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			cluster := clitest.Serve(t, clitest.ShopSnapshot)
			cluster.Forbid(tt.forbidden)
			code, _, errs := clitest.Invoke(t, "", append([]string{"lineage", "--kubeconfig", cluster.Kubeconfig(t, "shop")}, tt.args...)...)
			if code != tt.code || !strings.Contains(errs, tt.stderr) {
				t.Errorf("exit code %d, stderr %q; want %d and %q", code, errs, tt.code, tt.stderr)
			}
		})
	}
}
