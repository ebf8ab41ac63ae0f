package ui

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const taintedNodes = `
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1, annotations: {affinity.cozystack.io/is-default-class: "true"}},
 spec: {nodeSelector: {zone: dc1}, tolerations: [{key: spot, operator: Exists}]}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: gpu}, spec: {nodeSelector: {pool: gpu}}}
---
{apiVersion: v1, kind: Node, metadata: {name: plain, labels: {zone: dc1}}, status: {allocatable: {cpu: "700"}}}
---
{apiVersion: v1, kind: Node, metadata: {name: spot, labels: {zone: dc1}}, spec: {taints: [{key: spot, effect: NoSchedule}]}, status: {allocatable: {cpu: "31"}}}
---
{apiVersion: v1, kind: Node, metadata: {name: gpu, labels: {zone: dc1, pool: gpu}}, spec: {taints: [{key: gpu, effect: NoSchedule}]}, status: {allocatable: {cpu: "8"}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web, namespace: shop}, spec: {nodeName: plain, containers: [{name: web, image: web}]}}
`

func serveSnapshot(t *testing.T, snapshot string) http.Handler {
	t.Helper()
	return New(Config{Backend: snapshotBackend(t, snapshot), Static: true, Token: token, LogError: func(string) {}})
}

func snapshotBackend(t *testing.T, snapshot string) *SourceBackend {
	t.Helper()
	file := filepath.Join(t.TempDir(), "cluster.yaml")
	if err := os.WriteFile(file, []byte(snapshot), 0o600); err != nil {
		t.Fatal(err)
	}
	return fileBackend(file)
}

func TestClassBadges_MarkTheDefault(t *testing.T) {
	handler := serveSnapshot(t, taintedNodes)
	for target, want := range map[string]int{"/": 1, "/classes": 1, "/classes/dc1": 1, "/classes/gpu": 0} {
		page := call(handler, http.MethodGet, target, "", nil).Body.String()
		if got := strings.Count(page, "cluster default") + strings.Count(page, "(default)"); got != want {
			t.Errorf("%s marks %d classes as the default, want %d: %s", target, got, want, page)
		}
	}
}

func TestClasses_FreeCapacityCountsOnlyUsableNodes(t *testing.T) {
	page := call(serveSnapshot(t, taintedNodes), http.MethodGet, "/classes?namespace=shop", "", nil).Body.String()
	if text := wordsOf(page); !strings.Contains(text, "cpu 731,") || !strings.Contains(text, "cpu 0,") {
		t.Error(text)
	}
}

func TestClass_ListsTheWorkloadsOfItsFilter(t *testing.T) {
	handler := serveTwoPools(t, `{apiVersion: apps/v1, kind: Deployment, metadata: {name: picky, namespace: shop, uid: picky},
  spec: {template: {spec: {nodeSelector: {zone: a}, containers: [{name: main, image: a}]}}}}`)
	for _, target := range []string{"/classes/general", "/applications?class=general"} {
		page := call(handler, http.MethodGet, target, "", nil).Body.String()
		for name, want := range map[string]bool{"web": true, "picky": true, "db": false} {
			if strings.Contains(page, "/applications/shop/deployment.apps/"+name) != want {
				t.Errorf("%s: want a link to %s: %t: %s", target, name, want, wordsOf(page))
			}
		}
	}
}

func TestClass_ShowsPodsOnItsNodes(t *testing.T) {
	handler := serveSnapshot(t, taintedNodes)
	for target, want := range map[string]string{"/classes/dc1": "Requests shop 1 none", "/classes/gpu": "Pods on its nodes: none"} {
		text := markup.ReplaceAllString(call(handler, http.MethodGet, target, "", nil).Body.String(), " ")
		if !strings.Contains(strings.Join(strings.Fields(text), " "), want) {
			t.Errorf("%s lacks %q: %s", target, want, text)
		}
	}
}

func TestOverview_OmitsClassInsidePoolOfOthers(t *testing.T) {
	handler := serveSnapshot(t, taintedNodes+`---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: lab},
 spec: {nodeSelector: {pool: gpu}, tolerations: [{key: gpu, operator: Exists}], exclusive: {taints: [{key: gpu, effect: NoSchedule}]}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: part},
 spec: {nodeSelector: {pool: gpu, zone: dc1}, tolerations: [{key: gpu, operator: Exists}]}}
`)
	for target, want := range map[string]bool{"/": true, "/?namespace=shop": false} {
		page := call(handler, http.MethodGet, target, "", nil).Body.String()
		if !strings.Contains(page, "/classes/dc1") || strings.Contains(page, "/classes/part") != want {
			t.Errorf("%s: want the class dc1, and the class part: %t: %s", target, want, page)
		}
	}
}
