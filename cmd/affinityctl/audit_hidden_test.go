package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/harness/apiserver"
)

// fenced is a tenant that may use one class, and a node outside it.
const fenced = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: a}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, uid: n1}}
---
{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: acme, namespace: tenant-root}, spec: {allowedAffinityClasses: [dc1]}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: tenant-acme, labels: {affinity.cozystack.io/enforce: warn}}}
---
`

func TestNoTenantHidesAPodFromAnAudit(t *testing.T) {
	var labels strings.Builder
	for i := range 17_000 {
		fmt.Fprintf(&labels, "l%d: a, ", i)
	}
	for _, tt := range []struct{ name, metadata, flags string }{
		{"as the mirror of a static one", "annotations: {kubernetes.io/config.mirror: a}, ownerReferences: [{apiVersion: v1, kind: Node, name: n1, uid: n1}]", "--fail-on=denied"},
		{"by more labels than are read", "labels: {" + labels.String() + "}", "--fail-on=outside"},
		{"by the label of a class that it has not", "labels: {apps.cozystack.io/affinity-class: none}", "--placed"},
	} {
		cluster := apiserver.New(t, fenced+"{apiVersion: v1, kind: Pod, spec: {nodeName: n1}, metadata: {name: hidden, namespace: tenant-acme, "+tt.metadata+"}}")
		if code, out, errs := invoke(t, "", "audit", tt.flags, "--kubeconfig", cluster.Kubeconfig(t, "tenant-acme")); code != 1 || !strings.Contains(out, "hidden") {
			t.Errorf("%s: exit code %d: %s%s", tt.name, code, out, errs)
		}
	}
}

// Until a rollout is done, a Pod that goes may be replaced by one of the template before.
func TestATemplateThatIsNotRolledOutMendsNoPod(t *testing.T) {
	const world = `{apiVersion: apps/v1, kind: %[1]s, metadata: {name: web, namespace: tenant-acme, uid: w},
  spec: {template: {spec: {nodeSelector: {zone: a}}}, %[2]s}, status: {replicas: 1, updatedReplicas: 1, %[3]s}}
---
{apiVersion: v1, kind: Pod, metadata: {name: old, namespace: tenant-acme, ownerReferences: [{apiVersion: apps/v1, kind: %[1]s, name: web, uid: w, controller: true}]}, spec: {nodeName: "%[4]s"}}`
	for _, tt := range []struct {
		kind, spec, status, node string
		code                     int
	}{
		{"Deployment", "", "", "n1", 0},
		{"Deployment", "", "", "", 1}, // it may still go anywhere
		{"Deployment", "paused: true", "", "n1", 1},
		{"Deployment", "", "conditions: [{type: Progressing, status: 'False'}]", "n1", 1},
		{"StatefulSet", "updateStrategy: {rollingUpdate: {partition: 1}}", "", "n1", 1},
	} {
		cluster := apiserver.New(t, fenced+fmt.Sprintf(world, tt.kind, tt.spec, tt.status, tt.node))
		if code, out, errs := invoke(t, "", "audit", "--kubeconfig", cluster.Kubeconfig(t, "tenant-acme")); code != tt.code {
			t.Errorf("%s %s%s: exit code %d: %s%s", tt.kind, tt.spec, tt.status, code, out, errs)
		}
	}
}

func TestAPolicyReportSaysThatNodesWereNotRead(t *testing.T) {
	cluster := apiserver.New(t, fenced)
	cluster.Forbid("nodes")
	if code, out, errs := invoke(t, "", "audit", "-o", "policyreport", "--kubeconfig", cluster.Kubeconfig(t, "tenant-acme")); code != 1 || !strings.Contains(out, "rule: Unread") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}

// It is applied with the rights of whoever audits, and read by the people of each namespace.
func TestAPolicyReportTellsANamespaceNothingOfOthers(t *testing.T) {
	cluster := apiserver.New(t, far+sparesImporters+`{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, spec: {targetNamespace: far},
  metadata: {name: part, namespace: shop, labels: {helm.toolkit.fluxcd.io/name: web}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: vm, namespace: far, ownerReferences: [{apiVersion: acme.cert-manager.io/v1, kind: Challenge, name: c, uid: c}]}}`)
	cluster.Forbid("challenges")
	_, out, errs := invoke(t, "", "audit", "-o", "policyreport", "--kubeconfig", cluster.Kubeconfig(t, "far"))
	if !strings.Contains(out, "name: cache") || !strings.Contains(out, "name: vm") || strings.Contains(out, "shop/web") || strings.Contains(out, "forbidden") {
		t.Errorf("%s%s", out, errs)
	}
}
