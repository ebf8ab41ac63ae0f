package cmd_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/workloads"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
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
	code, out, errs := clitest.Invoke(t, string(world)+operated, "workloads", "-n", "bank", "--snapshot", "-")
	if code != 1 || errs != "" || !strings.Contains(out, "Unknown") || strings.Contains(out, "NotGoverned") {
		t.Errorf("exit code %d, stderr %q:\n%s", code, errs, out)
	}
}

func TestReleases_AdmittedViolations(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	audited := strings.Replace(clitest.ExemptedRelease, "enforce: deny", "enforce: audit", 1)
	clitest.ExpectJSON(t, audited, 0, `[.releases[].spared] == [2]`, "workloads", "--snapshot", "-")
}

func TestReleases_PlainWorkloads(t *testing.T) {
	t.Parallel()
	const (
		helmLabels = "labels: {app.kubernetes.io/managed-by: Helm, app.kubernetes.io/instance: chart}"
		deployment = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: %s, namespace: shop, %s}, spec: {replicas: %d, template: {spec: {containers: [{name: c}]}}}}\n---\n"
		pod        = "{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: shop}, spec: {containers: [{name: c}], %s}}\n---\n"
	)
	snapshot := `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: dc1}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: 'false'}}}
---
` + fmt.Sprintf(deployment, "argo", helmLabels+", annotations: {argocd.argoproj.io/tracking-id: 'app:apps/Deployment:shop/argo'}", 0) +
		fmt.Sprintf(deployment, "denied", "annotations: {affinity.cozystack.io/class: dc1, meta.helm.sh/release-name: store}", 2) +
		fmt.Sprintf(deployment, "helm", helmLabels, 1) + fmt.Sprintf(deployment, "instance", "labels: {app.kubernetes.io/instance: other}", 0) +
		fmt.Sprintf(pod, "on-node", "nodeName: n1") + fmt.Sprintf(pod, "queued", "schedulingGates: [{name: queue}]") + fmt.Sprintf(pod, "waiting", "")
	for filter, want := range map[string][]string{
		"--class=": {"argo NoPods 0 Argo CD application app", "denied Blocked 0 Helm release store", "helm MissingPods 0 Helm release chart",
			"instance NoPods 0 ", "on-node Scheduled 1 ", "queued Gated 1 ", "waiting Pending 1 "},
		"--class=dc1":      {"denied Blocked 0 Helm release store"},
		"--verdict=Denied": {"denied Blocked 0 Helm release store"},
		"--node=n1":        {"on-node Scheduled 1 "},
	} {
		var report workloads.Report
		clitest.InvokeJSON(t, snapshot, &report, "workloads", "--snapshot", "-", filter)
		var got []string
		for _, w := range report.Workloads {
			got = append(got, fmt.Sprintf("%s %s %d %s", w.Object.Name, w.State, w.Pods, w.DeployedBy))
			if w.State == workloads.Blocked && (len(w.Findings) != 1 || w.Findings[0].Reason != "ContractBroken" || len(w.Findings[0].Fixes) == 0) {
				t.Errorf("findings of %s: %+v", w.Object.Name, w.Findings)
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", filter, diff)
		}
	}
}

// The web UI reads a workload in its own namespace, wherever its release is.
func TestReleases_FromTargetNamespace(t *testing.T) {
	t.Parallel()
	const objects = `{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: web, namespace: flux-system}, spec: {targetNamespace: shop}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web, namespace: shop, labels: {helm.toolkit.fluxcd.io/name: web, helm.toolkit.fluxcd.io/namespace: flux-system}}}
`
	var report workloads.Report
	clitest.InvokeJSON(t, "", &report, "workloads", "web", "-n", "shop", "--kubeconfig", clitest.Serve(t, clitest.WriteFile(t, objects)).Kubeconfig(t, ""))
	if len(report.Workloads) != 1 || report.Workloads[0].Release != "flux-system/web" {
		t.Errorf("got %+v", report)
	}
}

func TestWorkloads_AcceptsTheNamesThatItPrints(t *testing.T) {
	t.Parallel()
	const plain = `
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: plain, namespace: free, uid: plain},
  spec: {selector: {matchLabels: {app: plain}}, template: {metadata: {labels: {app: plain}}, spec: {containers: [{name: a, image: a}]}}}}`
	file := clitest.WriteFile(t, clitest.ReadSnapshot(t, clitest.ShopSnapshot)+plain)
	for line, want := range map[string]string{
		"workloads deployment/plain":              "Deployment plain:",
		"workloads deployment/plain -A":           "Deployment plain:",
		"workloads deployment.apps/plain -n free": "Deployment plain:",
		"workloads deploy plain":                  "Deployment plain:",
		"workloads deployment/web -n shop":        "Pod web-7c-1:",
		"workloads pod/web-7c-1":                  "deployment/web",
		"workloads deployment/plain -n shop":      "workload deployment/plain not found in namespace shop",
		"workloads -o name":                       "deployment.apps/plain\n",
	} {
		_, out, errs := clitest.Invoke(t, "", append(strings.Fields(line), "--snapshot", file)...)
		if !strings.Contains(out+errs, want) || strings.Contains(out, "deployment/plain") && strings.Contains(out, "web") {
			t.Errorf("%s: want %q and no other workload in:\n%s%s", line, want, out, errs)
		}
	}
}

func TestWorkloads_ForbiddenRead(t *testing.T) {
	t.Parallel()
	for resource, want := range map[string]int{"nodes": 0, "helmreleases": 0, "pods": 1} {
		cluster := apiserver.New(t, "---\n"+clitest.TwoZones(clitest.Denying, "", clitest.StatefulSet("", "", "", "n1")))
		cluster.Forbid(resource)

		code, out, errs := clitest.Invoke(t, "", "workloads", "-n", "shop", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
		if code != want || !strings.Contains(out, `cannot list resource "`+resource+`"`) {
			t.Errorf("without %s: exit code %d, want %d and a note:\n%s%s", resource, code, want, out, errs)
		}
	}
}
