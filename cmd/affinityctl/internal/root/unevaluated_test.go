package root_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

func TestRelease_DescendantsInOtherNamespaces(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	const part = `{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: part, namespace: shop, labels: {helm.toolkit.fluxcd.io/name: web}}, spec: {targetNamespace: far}}`
	cluster := apiserver.New(t, clitest.CrossNamespaceRelease+part)
	for command, want := range map[string]string{
		"why":     `any(.conclusions[]; [.object.kind, .object.namespace, .object.name, .result, .reason] == ["Pod", "far", "cache", "Denied", "ContractBroken"])`,
		"depends": `any(.dependents[]; .namespace == "far" and .pod == "user")`,
	} {
		clitest.ExpectJSON(t, "", 1, want, command, "helmrelease/web", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
	}
	cluster.ForbidLists("helmreleases")
	for _, command := range []string{"why", "depends"} {
		if code, out, errs := clitest.Invoke(t, "", command, "helmrelease/web", "--kubeconfig", cluster.Kubeconfig(t, "shop")); code != 4 {
			t.Errorf("%s, of parts that cannot be listed: exit code %d: %s%s", command, code, out, errs)
		}
	}
}

func TestWhy_PartlyReadableReleaseIsUnknown(t *testing.T) {
	t.Parallel()
	const operated = `{apiVersion: v1, kind: Pod, metadata: {name: vm, namespace: shop, ownerReferences: [{apiVersion: acme.cert-manager.io/v1, kind: Challenge, name: c, uid: c, controller: true}]}}`
	for forbidden, want := range map[string]struct {
		code       int
		conclusion string // a jq expression
	}{
		"nodes":      {0, `.result == "Unknown" and .reason == "SchedulingUnknown"`},
		"cronjobs":   {4, `.result == "Runs"`},
		"challenges": {4, `.result == "Runs"`},
	} {
		cluster := apiserver.New(t, clitest.CrossNamespaceRelease+operated)
		cluster.Forbid(forbidden)
		report := fmt.Sprintf(`any(.conclusions[]; .object.name == "good" and %s) and any(.notes[]?; contains("not evaluated")) == %t`, want.conclusion, want.code == 4)
		clitest.ExpectJSON(t, "", want.code, report, "why", "helmrelease/web", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
	}
}

func TestFiles_UnevaluatedObjectsFail(t *testing.T) {
	t.Parallel()
	const good = "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a}]}}\n---\n"
	kubeconfig := apiserver.New(t, clitest.SingleNode+"{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}}}").Kubeconfig(t, "shop")
	for _, tt := range []struct {
		beside       string
		why, preview int
	}{
		{"{apiVersion: v1, kind: Service, metadata: {name: b}}", 0, 0},
		{"{apiVersion: apps/v1, kind: Deploymnet, metadata: {name: b}}", 4, 1},
		{"{apiVersion: example.org/v1, kind: Cache, metadata: {name: b}, spec: {nodeSelector: {a: b}}}", 4, 1},
		{"{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: b}}", 4, 1},
		{"{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: b}, spec: {instances: 1}}", 0, 1},
	} {
		for command, want := range map[string]int{"why": tt.why, "preview": tt.preview} {
			code, out, errs := clitest.Invoke(t, good+tt.beside, command, "-f", "-", "--kubeconfig", kubeconfig)
			if code != want || strings.Contains(out, "not evaluated") != (want != 0) {
				t.Errorf("%s of %s: exit code %d: %s%s", command, tt.beside, code, out, errs)
			}
		}
	}
}

// An object in a file is evaluated as new, even if it has a uid.
func TestWhy_NodeNameInFile(t *testing.T) {
	t.Parallel()
	const pod = "{apiVersion: v1, kind: Pod, metadata: {name: a, uid: u}, spec: {nodeName: node-b, nodeSelector: {topology.kubernetes.io/zone: dc1}}}"
	if code, out, errs := clitest.Invoke(t, pod, "why", "-f", "-", "--kubeconfig", clitest.Serve(t, clitest.ShopSnapshot).Kubeconfig(t, "tenant-acme")); code != 1 || !strings.Contains(out, "spec.nodeName") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}

func TestAudit_UnreadableValuesFrom(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, "testdata/world/running.yaml")
	cluster.Forbid("configmaps")
	code, out, _ := clitest.Invoke(t, "", "audit", "--fail-on", "unknown", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
	if code != 1 || !strings.Contains(out, "note: cannot determine whether every release names a class: HelmRelease shop/web:") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}
