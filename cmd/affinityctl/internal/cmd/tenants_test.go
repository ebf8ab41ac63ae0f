package cmd_test

import (
	"slices"
	"strings"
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
	clitest.AssumeLabelledOnly(t)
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

// annotatedNamespace returns a Namespace with the given labels and annotations.
func annotatedNamespace(name, labels, annotations string) string {
	return "{apiVersion: v1, kind: Namespace, metadata: {name: " + name + ", labels: {" + labels + "}, annotations: {" + annotations + "}}}"
}

func TestTenants_ParentsComeFirst(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	objects := []string{annotatedNamespace("apps", clitest.Injecting, ""), annotatedNamespace("tenant-root", clitest.Injecting, "")}
	for name, parent := range map[string]string{"a": "tenant-root", "b": "tenant-a", "c": "tenant-a-b", "a1": "tenant-root", "z": "tenant-gone"} {
		objects = append(objects, "{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: "+name+", namespace: "+parent+"}}")
	}

	_, out, errs := clitest.Invoke(t, clitest.TwoZones("", "", objects...), "tenants", "--snapshot", "-", "--no-headers")
	var got []string
	for line := range strings.Lines(out) {
		name := strings.Fields(line)[0]
		got = append(got, line[:strings.Index(line, name)]+name)
	}
	want := []string{"tenant-root", "  tenant-a", "    tenant-a-b", "      tenant-a-b-c", "  tenant-a1", "  tenant-gone-z", "apps"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q: %s", got, want, errs)
	}
}

func TestTenants_AdvisesAdoptOnlyWhereItHelps(t *testing.T) {
	t.Parallel()
	clitest.AssumeLabelledOnly(t)
	const warning, allowed, byDefault = "affinity.cozystack.io/enforce: warn", "affinity.cozystack.io/allowed-classes: dc1", "affinity.cozystack.io/default-class: dc1"
	snapshot := clitest.TwoZones(warning, allowed,
		annotatedNamespace("with-default", warning, byDefault), annotatedNamespace("ungoverned", "", byDefault), annotatedNamespace("enforced", clitest.Denying, allowed),
		annotatedNamespace("kube-public", warning, allowed), annotatedNamespace("kube-system", "", allowed), annotatedNamespace("platform", "cozystack.io/system: 'true'", allowed))

	const want = `note: only standard and deny mode enforce allowed classes; run affinityctl adopt NAMESPACE for shop
note: only a governed namespace gets its default class; run affinityctl adopt NAMESPACE for ungoverned
`
	if _, out, errs := clitest.Invoke(t, snapshot, "tenants", "--snapshot", "-"); !strings.HasSuffix(out, want) {
		t.Errorf("got:\n%s%s", out, errs)
	}
	for namespace, isAdvised := range map[string]bool{"shop": true, "kube-public": false, "kube-system": false, "platform": false} {
		if _, out, errs := clitest.Invoke(t, snapshot, "classes", "-n", namespace, "--snapshot", "-"); strings.Contains(out, "adopt") != isAdvised {
			t.Errorf("classes -n %s:\n%s%s", namespace, out, errs)
		}
	}
}

func TestTenants_DescribesPodsWithoutClass(t *testing.T) {
	t.Parallel()
	const (
		reserved  = "nodeSelector: {pool: gpu}, exclusive: {taints: [{key: gpu, effect: NoSchedule}], namespaces: [ml]}"
		isDefault = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: general, annotations: {affinity.cozystack.io/is-default-class: "true"}}, spec: {nodeSelector: {pool: general}}}`
		gpuNode   = "{apiVersion: v1, kind: Node, metadata: {name: g1, labels: {pool: gpu, model: a100}}, spec: {taints: [{key: gpu, effect: NoSchedule}]}}"
	)
	// Only its node shows that this class lies inside the reserved pool.
	gpus := joinDocuments(clitest.Class("gpu", reserved), clitest.Class("a100", "nodeSelector: {model: a100}"), gpuNode)

	for _, tt := range []struct{ spec, more, want string }{
		{"", gpus, `.tenants[0].fence | endswith("may run on any node")`},
		{"defaultAffinityClass: dc1", gpus, `(.tenants[0].fence | endswith("must run on nodes of dc1")) and .warnings == null`},
		{"", isDefault, `.tenants[0].fence | contains("general, or only prefer them")`},
		{"allowedAffinityClasses: [a100, dc1]", gpus, `.tenants[0] | .allowed == ["dc1"] and .fence == "every Pod must run on nodes of dc1"`},
		{"allowedAffinityClasses: [a100]", gpus, `.tenants[0].fence | startswith("no class is allowed")`},
		{"defaultAffinityClass: a100", gpus, `.warnings[0] | endswith("a100 in tenant-a")`},
	} {
		tenant := "{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: a, namespace: tenant-root}, spec: {" + tt.spec + "}}"
		world := clitest.TwoZones(clitest.Denying, "", tenant, annotatedNamespace("tenant-a", clitest.Injecting, ""), tt.more)
		clitest.ExpectJSON(t, world, 0, tt.want, "tenants", "--snapshot", "-")
	}
}
