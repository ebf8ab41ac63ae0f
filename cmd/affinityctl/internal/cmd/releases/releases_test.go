package releases_test

import (
	"os"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// A snapshot usually lacks operator resources, so the lineage of their Pods is unknown.
func TestReleases_UnknownVerdict(t *testing.T) {
	t.Parallel()
	world, err := os.ReadFile(clitest.ShopSnapshot)
	if err != nil {
		t.Fatal(err)
	}
	const operated = `
---
{apiVersion: v1, kind: Namespace, metadata: {name: bank, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: db, namespace: bank, labels: {apps.cozystack.io/affinity-class: dc1}}}
---
{apiVersion: v1, kind: Pod, spec: {containers: [{name: c}]},
 metadata: {name: db-1, namespace: bank, ownerReferences: [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: db, uid: u, controller: true}]}}
`
	code, out, errs := clitest.Invoke(t, string(world)+operated, "releases", "-n", "bank", "--snapshot", "-")
	if code != 1 || errs != "" || !strings.Contains(out, "1 unknown") || strings.Contains(out, "NotGoverned") {
		t.Errorf("exit code %d, stderr %q:\n%s", code, errs, out)
	}
}

func TestReleases_AdmittedViolations(t *testing.T) {
	t.Parallel()
	code, out, errs := clitest.Invoke(t, strings.Replace(clitest.ExemptedRelease, "enforce: deny", "enforce: audit", 1), "releases", "--snapshot", "-")
	if code != 0 || !strings.Contains(out, "2 violate their class") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}
