package ui_test

import (
	"fmt"
	"html"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

// deployedElsewhere has a HelmRelease in the namespace flux, whose Deployment runs one Pod in shop.
const deployedElsewhere = `{apiVersion: v1, kind: Namespace, metadata: {name: flux}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: dc1}}, status: {allocatable: {cpu: 8, pods: 110}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: store, namespace: flux}, spec: {targetNamespace: shop, values: {affinityClass: dc1}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, uid: d, labels: {helm.toolkit.fluxcd.io/name: store, helm.toolkit.fluxcd.io/namespace: flux}}
spec: {replicas: 1, template: {spec: {nodeSelector: {zone: dc1}, containers: [{name: a}]}}}
status: {replicas: 1, updatedReplicas: 1}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web-1, namespace: shop, uid: r, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: d, controller: true}]}
spec: {replicas: 1, template: {spec: {nodeSelector: {zone: dc1}, containers: [{name: a}]}}}
status: {replicas: 1}
---
apiVersion: v1
kind: Pod
metadata: {name: web-1-a, namespace: shop, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: r, controller: true}]}
spec: {nodeName: n1, nodeSelector: {zone: dc1}, containers: [{name: a}]}`

var tagPattern = regexp.MustCompile(`<[^>]*>`)

func wordsOf(page string) string {
	return strings.Join(strings.Fields(html.UnescapeString(tagPattern.ReplaceAllString(page, " "))), " ")
}

func TestWorkloads_WhatWasNotReadIsUnknown(t *testing.T) {
	for forbidden, want := range map[string]struct{ page, command string }{
		"replicasets":  {"web Deployment unknown Unknown", "flux store - dc1 Allowed 0 Unknown"},
		"helmreleases": {"(OwnerForbidden) Unknown unknown", "Helm release store unknown Unknown"},
	} {
		cluster := apiserver.New(t, deployedElsewhere)
		cluster.Forbid(forbidden)
		flags := []string{"--kubeconfig", cluster.Kubeconfig(t, ""), "--cache-dir", t.TempDir()}

		at, _ := startUI(t, flags...)
		if page := fetchView(t, at, "/applications"); !strings.Contains(wordsOf(page), want.page) || strings.Contains(page, `kept"`) {
			t.Errorf("without %s: want %q and nothing green: %s", forbidden, want.page, page)
		}
		if _, printed, _ := clitest.Invoke(t, "", append([]string{"workloads", "-A"}, flags...)...); !strings.Contains(wordsOf(printed), want.command) {
			t.Errorf("without %s: want %q:\n%s", forbidden, want.command, printed)
		}
	}
}

func TestWorkloads_ReleaseShowsItsTargetNamespace(t *testing.T) {
	cluster := apiserver.New(t, deployedElsewhere)
	at, _ := startUI(t, "--kubeconfig", cluster.Kubeconfig(t, ""), "--cache-dir", t.TempDir())

	text := wordsOf(fetchView(t, at, "/applications/flux/store"))
	for _, want := range []string{"Class dc1", "class dc1 not received", "shop/ web Deployment 1", "Pod web-1-a Allowed"} {
		if !strings.Contains(text, want) || strings.Contains(text, "was not read") {
			t.Errorf("want %q: %s", want, text)
		}
	}
}

// The pages share one scan, which only the first of them runs.
func TestUI_EveryPageShowsWarningsOfTheScan(t *testing.T) {
	const misspelt = "\n---\n{apiVersion: v1, kind: Pod, metadata: {name: p, namespace: shop}, spec: {nodeselector: {a: b}, containers: [{name: a}]}}"
	at, _ := startUI(t, "--snapshot", clitest.WriteFile(t, deployedElsewhere+misspelt))
	for _, path := range []string{"/", "/applications", "/applications/shop/-"} {
		if text := wordsOf(fetchView(t, at, path)); strings.Count(text, `did you mean "nodeSelector"`) != 1 {
			t.Errorf("%s: want the warning once: %s", path, text)
		}
	}
}

// viewerFlags returns the flags for a user who, as with the role view, may read neither nodes nor HelmReleases.
func viewerFlags(t *testing.T, objects string) []string {
	cluster := apiserver.New(t, objects)
	cluster.Forbid("nodes", "helmreleases")
	return []string{"--kubeconfig", cluster.Kubeconfig(t, ""), "--cache-dir", t.TempDir()}
}

func TestHeadline_PromisesOnlyFindingsThatFollow(t *testing.T) {
	// The first is denied. The second is admitted, and has no finding, although its scheduling cannot be checked.
	objects := deployedElsewhere
	for name, class := range map[string]string{"typo": "dc7", "fine": "dc1"} {
		objects += fmt.Sprintf(`
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: %s, namespace: shop, uid: %[1]s, annotations: {affinity.cozystack.io/class: %s}},
  spec: {replicas: 1, template: {spec: {nodeSelector: {zone: dc1}, containers: [{name: a}]}}}}`, name, class)
	}
	flags := viewerFlags(t, objects)

	texts := map[string]string{}
	for _, command := range []string{"status", "workloads", "audit"} {
		_, texts[command], _ = clitest.Invoke(t, "", append([]string{command, "-A"}, flags...)...)
	}
	at, _ := startUI(t, flags...)
	for _, path := range []string{"/", "/applications"} {
		texts[path] = wordsOf(fetchView(t, at, path))
	}

	for name, text := range texts {
		if !strings.Contains(text, "1 workload would be denied, and 1 workload could not be evaluated") || strings.Contains(text, "other finding") {
			t.Errorf("%s: %s", name, text)
		}
	}
}

func TestPages_ClaimNothingAboutAnUnreadRelease(t *testing.T) {
	const finishedJob = `
---
apiVersion: batch/v1
kind: Job
metadata: {name: migrate, namespace: shop, uid: j, labels: {helm.toolkit.fluxcd.io/name: store, helm.toolkit.fluxcd.io/namespace: flux}}
spec: {template: {spec: {containers: [{name: a}]}}}
status: {succeeded: 1, conditions: [{type: Complete, status: "True"}]}`
	at, _ := startUI(t, viewerFlags(t, deployedElsewhere+finishedJob)...)

	for path, want := range map[string]string{
		"/applications": "migrate Job 0 NoPods it has finished, and creates no more Pods Unknown unknown",
		"/classes/dc1":  "so the counts may be too low",
	} {
		if page := fetchView(t, at, path); !strings.Contains(wordsOf(page), want) || strings.Contains(page, `kept"`) {
			t.Errorf("%s: want %q and nothing green: %s", path, want, wordsOf(page))
		}
	}
}
