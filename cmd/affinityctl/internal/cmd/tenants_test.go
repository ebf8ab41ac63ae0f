package cmd_test

import (
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

const namespaces = `
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
---
{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: a, namespace: tenant-root}, spec: {allowedAffinityClasses: [dc1, dc2], defaultAffinityClass: dc2}}
---
{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: b, namespace: tenant-root}, spec: {allowedAffinityClasses: [dc1]}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: tenant-a, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"},
  annotations: {affinity.cozystack.io/allowed-classes: "dc1,dc3", affinity.cozystack.io/default-class: dc1}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: tenant-b}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: warn}, annotations: {affinity.cozystack.io/allowed-classes: ""}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: plain, labels: {affinity.cozystack.io/enforce: deny}}}
`

func TestTenants_ShowsAnnotationsAndEnforcement(t *testing.T) {
	t.Parallel()
	cluster := apiserver.New(t, namespaces)
	for _, golden := range []string{"tenants.golden", "tenants-without-namespaces.golden"} {
		code, out, errs := clitest.Invoke(t, "", "tenants", "--kubeconfig", cluster.Kubeconfig(t, ""))
		if code != 0 || errs != "" {
			t.Errorf("exit code %d: %s", code, errs)
		}
		clitest.Golden(t, golden, out)
		cluster.Forbid("namespaces")
	}
}

func TestTenants_SnapshotNeedsTenantsOnlyForTheirNamespaces(t *testing.T) {
	t.Parallel()
	const ofTenant = "{apiVersion: v1, kind: Namespace, metadata: {name: tenant-a}}"
	clitest.ExpectJSON(t, clitest.TwoZones("", ""), 0, ".notes | length == 0", "tenants", "--snapshot", "-")
	clitest.ExpectJSON(t, clitest.TwoZones("", "", ofTenant), 1, `any(.notes[]; contains("tenants"))`, "tenants", "--snapshot", "-")
}
