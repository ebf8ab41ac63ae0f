package cmd_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

func TestAudit_Golden(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	cluster := clitest.Serve(t, clitest.ShopSnapshot).Kubeconfig(t, "shop")
	for _, tt := range []struct {
		name string
		args []string
		code int
		file string
	}{
		{"text", []string{"-A"}, 1, "audit.txt"},
		{"JSON", []string{"-A", "-o", "json"}, 1, "audit.json"},
		{"one namespace", nil, 1, "audit-shop.txt"},
		{"a namespace without findings", []string{"-n", "free", "--mode", "audit"}, 0, "audit-free.txt"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"audit", "--kubeconfig", cluster}, tt.args...)...)
			if code != tt.code || errs != "" {
				t.Errorf("exit code %d, stderr %q", code, errs)
			}
			clitest.Golden(t, tt.file, out)
		})
	}
}

// Denied Pods do not exist, so the audit must look at workloads. It also finds running Pods that
// could not be recreated.
func TestAudit_MissingPods(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	code, out, errs := clitest.Invoke(t, "", "audit", "--kubeconfig", clitest.Serve(t, "testdata/world/adopted.yaml").Kubeconfig(t, "late"))
	if code != 1 || errs != "" {
		t.Errorf("exit code %d, stderr %q", code, errs)
	}
	clitest.Golden(t, "audit-adopted.txt", out)
}

func TestAudit_FailOn(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, clitest.ShopSnapshot).Kubeconfig(t, "shop")
	for _, tt := range []struct {
		failOn, mode string
		code         int
	}{
		{"denied", "deny", 1}, {"denied", "audit", 0}, // audit mode denies nothing, not even a Pod whose owner is gone
		{"warned", "deny", 0}, {"warned", "warn", 1}, {"outside", "audit", 1}, {"unknown", "deny", 0}, {"unknown,outside", "deny", 1}, {"none", "deny", 0},
	} {
		if code, _, errs := clitest.Invoke(t, "", "audit", "--kubeconfig", cluster, "--fail-on", tt.failOn, "--mode", tt.mode); code != tt.code || errs != "" {
			t.Errorf("--fail-on %s --mode %s: exit code %d, want %d; %s", tt.failOn, tt.mode, code, tt.code, errs)
		}
	}
	for _, bad := range []string{"some", "none,denied", ""} {
		if code, _, _ := clitest.Invoke(t, "", "audit", "--kubeconfig", cluster, "--fail-on", bad); code != 2 {
			t.Errorf("--fail-on %q: exit code %d, want 2", bad, code)
		}
	}
}

func TestAudit_ForbiddenReadFails(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		forbidden string
		code      int
		said      string
	}{
		{"pods", 4, "list pods: "},
		{"affinityclasses", 4, "list affinityclasses: "},
		{"namespaces", 4, "list namespaces: "},
		{"tenants", 4, "list tenants: "},
		{"nodes", 1, "note: could not determine which Pods are on a node outside their class"},
	} {
		t.Run(tt.forbidden, func(t *testing.T) {
			cluster := clitest.Serve(t, clitest.ShopSnapshot)
			cluster.Forbid(tt.forbidden)
			code, out, errs := clitest.Invoke(t, "", "audit", "-A", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
			if code != tt.code || !strings.Contains(out+errs, tt.said) {
				t.Errorf("exit code %d, want %d and %q:\n%s%s", code, tt.code, tt.said, out, errs)
			}
		})
	}

	for forbidden, owner := range map[string]string{"replicasets": "ReplicaSet shop/web-7c", "helmreleases": "release shop/web"} {
		t.Run(forbidden, func(t *testing.T) {
			cluster := clitest.Serve(t, clitest.ShopSnapshot)
			cluster.Forbid(forbidden)
			want := fmt.Sprintf(`any(.conclusions[]; .result == "Unknown" and .reason == "OwnerForbidden" and (.problem | contains(%q)))`, owner+": forbidden")
			clitest.ExpectJSON(t, "", 1, want, "audit", "-A", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
		})
	}

	cluster := clitest.Serve(t, clitest.ShopSnapshot)
	cluster.Forbid("nodes")
	if code, _, errs := clitest.Invoke(t, "", "audit", "--fail-on", "outside", "--kubeconfig", cluster.Kubeconfig(t, "shop")); code != 4 || !strings.Contains(errs, "list nodes: ") {
		t.Errorf("exit code %d: %s", code, errs)
	}
}

func TestAudit_ReadsReleasesWithEitherTenantSource(t *testing.T) {
	t.Parallel()
	for _, source := range []string{"tenants", "helmreleases"} {
		cluster := clitest.Serve(t, "testdata/world/adopted.yaml")
		args := []string{"audit", "--tenant-source", source, "--kubeconfig", cluster.Kubeconfig(t, "late"), "--fail-on"}
		if code, out, errs := clitest.Invoke(t, "", append(args, "underived")...); code != 1 {
			t.Errorf("%s: exit code %d, want 1:\n%s%s", source, code, out, errs)
		}
		cluster.ForbidLists("helmreleases")
		if code, out, errs := clitest.Invoke(t, "", append(args, "unknown")...); code != 1 || !strings.Contains(out, "cannot determine which releases have not received their class") {
			t.Errorf("%s, when releases cannot be listed: exit code %d, want 1:\n%s%s", source, code, out, errs)
		}
	}
}

// restrictedTenant is a tenant that may use one class, and a node outside that class.
const restrictedTenant = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: a}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, uid: n1}}
---
{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: acme, namespace: tenant-root}, spec: {allowedAffinityClasses: [dc1]}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: tenant-acme, labels: {affinity.cozystack.io/enforce: warn}}}
---
`

func TestAudit_TenantCannotHidePod(t *testing.T) {
	t.Parallel()
	var labels strings.Builder
	for i := range 17_000 {
		fmt.Fprintf(&labels, "l%d: a, ", i)
	}
	for _, tt := range []struct{ name, metadata, flags string }{
		{"as the mirror of a static one", "annotations: {kubernetes.io/config.mirror: a}, ownerReferences: [{apiVersion: v1, kind: Node, name: n1, uid: n1}]", "--fail-on=denied"},
		{"by more labels than are read", "labels: {" + labels.String() + "}", "--fail-on=outside"},
		{"by a forged class label", "labels: {apps.cozystack.io/affinity-class: none}", "--placed"},
	} {
		cluster := apiserver.New(t, restrictedTenant+"{apiVersion: v1, kind: Pod, spec: {nodeName: n1}, metadata: {name: hidden, namespace: tenant-acme, "+tt.metadata+"}}")
		if code, out, errs := clitest.Invoke(t, "", "audit", tt.flags, "--kubeconfig", cluster.Kubeconfig(t, "tenant-acme")); code != 1 || !strings.Contains(out, "hidden") {
			t.Errorf("%s: exit code %d: %s%s", tt.name, code, out, errs)
		}
	}
}

// Until a rollout finishes, a deleted Pod may be recreated from the old template.
func TestAudit_StalledRolloutKeepsFinding(t *testing.T) {
	t.Parallel()
	const world = `{apiVersion: apps/v1, kind: %[1]s, metadata: {name: web, namespace: tenant-acme, uid: w},
  spec: {template: {spec: {nodeSelector: {zone: a}}}, %[2]s}, status: {replicas: 1, updatedReplicas: 1, %[3]s}}
---
{apiVersion: v1, kind: Pod, metadata: {name: old, namespace: tenant-acme, ownerReferences: [{apiVersion: apps/v1, kind: %[1]s, name: web, uid: w, controller: true}]}, spec: {nodeName: "%[4]s"}}`
	for _, tt := range []struct {
		kind, spec, status, node string
		code                     int
	}{
		{"Deployment", "", "", "n1", 0},
		{"Deployment", "", "", "", 1}, // an unscheduled Pod can still go to any node
		{"Deployment", "paused: true", "", "n1", 1},
		{"Deployment", "", "conditions: [{type: Progressing, status: 'False'}]", "n1", 1},
		{"StatefulSet", "updateStrategy: {rollingUpdate: {partition: 1}}", "", "n1", 1},
	} {
		cluster := apiserver.New(t, restrictedTenant+fmt.Sprintf(world, tt.kind, tt.spec, tt.status, tt.node))
		if code, out, errs := clitest.Invoke(t, "", "audit", "--kubeconfig", cluster.Kubeconfig(t, "tenant-acme")); code != tt.code {
			t.Errorf("%s %s%s: exit code %d: %s%s", tt.kind, tt.spec, tt.status, code, out, errs)
		}
	}
}

func TestPolicyReport_UnreadNodes(t *testing.T) {
	t.Parallel()
	cluster := apiserver.New(t, restrictedTenant)
	cluster.Forbid("nodes")
	if code, out, errs := clitest.Invoke(t, "", "audit", "-o", "policyreport", "--kubeconfig", cluster.Kubeconfig(t, "tenant-acme")); code != 1 || !strings.Contains(out, "rule: Unread") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}

// PolicyReports are generated with the auditor's permissions, but read by the users of each
// namespace.
func TestPolicyReport_HidesOtherNamespaces(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	cluster := apiserver.New(t, clitest.CrossNamespaceRelease+clitest.ImportersExemption+`{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, spec: {targetNamespace: far},
  metadata: {name: part, namespace: shop, labels: {helm.toolkit.fluxcd.io/name: web}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: vm, namespace: far, ownerReferences: [{apiVersion: acme.cert-manager.io/v1, kind: Challenge, name: c, uid: c}]}}`)
	cluster.Forbid("challenges")
	_, out, errs := clitest.Invoke(t, "", "audit", "-o", "policyreport", "--kubeconfig", cluster.Kubeconfig(t, "far"))
	if !strings.Contains(out, "name: cache") || !strings.Contains(out, "name: vm") || strings.Contains(out, "shop/web") || strings.Contains(out, "forbidden") {
		t.Errorf("%s%s", out, errs)
	}
}

func TestAudit_InfersCreatorForExemptions(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	for _, tt := range []struct {
		name, exemption          string
		allowed, denied, unknown int
	}{
		{"the controller of such Pods", clitest.DaemonSetExemptionSpec, 1, 1, 0},
		{"all accounts of its namespace", `"usernames":["system:serviceaccount:kube-system:*"]`, 1, 0, 1},
		{"another controller", `"usernames":["system:serviceaccount:kube-system:job-controller"],"podSelector":{"matchLabels":{"a":"b"}}`, 0, 2, 0},
		{"an operator, for its own Pods", clitest.DatabaseExemptionSpec, 1, 1, 0},
		{"a user, for any Pods", `"usernames":["jane"]`, 0, 1, 1},
	} {
		_, out := clitest.InvokeOnRunningShop(t, "audit -o json", clitest.Exemption("one", tt.exemption))

		want := fmt.Sprintf(".summary | [.allowed, .denied, .unknown, .warned, .notGoverned] == [%d, %d, %d, 0, 0]", tt.allowed, tt.denied, tt.unknown)
		if err := clitest.CheckJQ(want, out); err != nil {
			t.Errorf("%s: %s: %v in\n%s", tt.name, want, err, out)
		}
	}
}

func TestAudit_StandaloneWorkloadsWithMissingPods(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	const of = `"metadata":{"name":"alone","namespace":"shop","uid":"u","labels":{"helm.toolkit.fluxcd.io/name":"web"}},"spec":{"replicas":1,"template":{"spec":{"containers":[{"name":"c","image":"c"}]}}}}`
	// The StatefulSet shrinking has more Pods than it wants, which is not a finding.
	const want = `any(.releases[].workloads[]?; .name == "alone" and .missing == 1)
		and all(.releases | .. | strings; contains("shrinking") | not)
		and any(.conclusions[]; .object.name == "shrinking" and .result == "Runs")`

	for _, kind := range []string{`"apiVersion":"apps/v1","kind":"ReplicaSet"`, `"apiVersion":"v1","kind":"ReplicationController"`} {
		_, out := clitest.InvokeOnRunningShop(t, "audit -o json", "{"+kind+","+of)
		if err := clitest.CheckJQ(want, out); err != nil {
			t.Errorf("%s: %v:\n%s", kind, err, out)
		}
	}
}
