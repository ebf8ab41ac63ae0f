package main

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/harness/apiserver"
)

// spared has a release whose parts break their class, and whom exemptions let through.
const spared = lonelyNode + `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: a}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: cdi}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: web, namespace: shop, labels: {apps.cozystack.io/affinity-class: dc1}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: importer, namespace: shop, labels: {helm.toolkit.fluxcd.io/name: web, app: importer}}}
---
{apiVersion: batch/v1, kind: CronJob, metadata: {name: backup, namespace: shop, labels: {helm.toolkit.fluxcd.io/name: web}}, spec: {jobTemplate: {spec: {template: {spec: {}}}}}}
---
`

const (
	sparesImporters = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityExemption, metadata: {name: importers},
  spec: {usernames: ["system:serviceaccount:cdi:controller"], podSelector: {matchLabels: {app: importer}}, reason: r}}` + "\n---\n"
	sparesJobs = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityExemption, metadata: {name: jobs},
  spec: {usernames: ["system:serviceaccount:kube-system:job-controller"], ownerKind: {group: batch, kind: Job}, reason: r}}` + "\n---\n"
)

func TestImpactTellsWhoIsExemptNoMore(t *testing.T) {
	cluster := []string{"--kubeconfig", apiserver.New(t, spared+sparesImporters+sparesJobs).Kubeconfig(t, "shop")}
	for _, tt := range []struct {
		name, change, want string
		flags              []string
	}{
		{"the namespace of the account is governed", "{apiVersion: v1, kind: Namespace, metadata: {name: cdi, labels: {affinity.cozystack.io/enforce: audit}}}", "Pod importer", cluster},
		{"a workload has no Pod just now", sparesJobs, "CronJob backup", append(cluster, "--delete")},
		{"the dump lacks the exemption that is narrowed", sparesJobs, "affinityexemptions: not in the files", []string{"--snapshot", write(t, spared)}},
	} {
		code, out, errs := invoke(t, tt.change, append([]string{"impact", "-f", "-"}, tt.flags...)...)
		if code != 1 || !strings.Contains(out, tt.want) {
			t.Errorf("%s: exit code %d: %s%s", tt.name, code, out, errs)
		}
	}
}

func TestANamespaceThatADumpHasNotIsNotWell(t *testing.T) {
	for _, verb := range []string{"releases", "impact -f " + change} {
		if code, out, errs := invoke(t, "", strings.Fields(verb+" -n shpo --snapshot "+shop)...); code != 2 || !strings.Contains(errs, "namespace shpo") {
			t.Errorf("%s: exit code %d: %s%s", verb, code, out, errs)
		}
	}
}
