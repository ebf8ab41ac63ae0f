package ui

import (
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
)

// untidy adds to twoPools references to objects that have no page: a missing class, a denied Pod that was never created,
// a Pod on a deleted node, a Pod whose owner is missing, and a Tenant without a namespace. It also has Pods for each count of the overview.
const untidy = `{apiVersion: apps/v1, kind: Deployment, metadata: {name: typo, namespace: shop, uid: typo, annotations: {affinity.cozystack.io/class: fsat}},
  spec: {replicas: 1, template: {spec: {containers: [{name: main, image: typo}]}}}}
---
{apiVersion: v1, kind: Event, metadata: {name: bare.1, namespace: shop}, type: Warning, reason: ClassNotFound, source: {component: affinity-webhook},
  involvedObject: {apiVersion: v1, kind: Pod, name: bare, namespace: shop}, message: denied}
---
{apiVersion: v1, kind: Event, metadata: {name: typo.1, namespace: shop}, type: Warning, reason: ClassNotFound, source: {component: affinity-webhook},
  involvedObject: {apiVersion: apps/v1, kind: Deployment, name: typo, namespace: shop}, message: denied too}
---
{apiVersion: v1, kind: Event, metadata: {name: gone.1, namespace: shop}, type: Warning, reason: ClassNotFound, source: {component: affinity-webhook},
  involvedObject: {apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, name: gone, namespace: shop}, message: also denied}
---
{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: new, namespace: tenant-root}, spec: {allowedAffinityClasses: [gone], defaultAffinityClass: gone}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: empty}, spec: {nodeSelector: {pool: none}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: waits, namespace: shop}, spec: {nodeSelector: {pool: general}, containers: [{name: main, image: a, resources: {requests: {cpu: "99"}}}]},
  status: {phase: Pending, conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: no room}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: orphan, namespace: shop}, spec: {nodeName: deleted, containers: [{name: main, image: a}]}, status: {phase: Running}}
---
{apiVersion: v1, kind: Pod, metadata: {name: left, namespace: shop, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: gone, uid: g, controller: true}]},
  spec: {nodeName: general-1, nodeSelector: {pool: general}, containers: [{name: main, image: a}]}, status: {phase: Running}}
---
{apiVersion: v1, kind: Pod, metadata: {name: strays, namespace: shop, annotations: {affinity.cozystack.io/class: general}},
  spec: {nodeName: spare-1, containers: [{name: main, image: a}]}, status: {phase: Running}}`

var pageLink = regexp.MustCompile(`<a[^>]* href="(/[^"]*)"`)

func TestLinks_LeadToContent(t *testing.T) {
	handler := serveTwoPools(t, untidy)
	sources := map[string]string{"/": "the start"}
	for queue := []string{"/"}; len(queue) > 0; queue = queue[1:] {
		target := queue[0]
		w := call(handler, http.MethodGet, target, "", nil)
		_, content, _ := strings.Cut(w.Body.String(), "<main")
		if w.Code != http.StatusOK || strings.Contains(content, "No workloads ") || strings.Contains(content, "No nodes match") {
			t.Errorf("%s, linked from %s: status %d: %s", target, sources[target], w.Code, wordsOf(content))
		}

		for _, match := range pageLink.FindAllStringSubmatch(w.Body.String(), -1) {
			if link := html.UnescapeString(match[1]); sources[link] == "" {
				sources[link] = target
				queue = append(queue, link)
			}
		}
	}

	if denials := call(handler, http.MethodGet, "/denials", "", nil).Body.String(); !strings.Contains(denials, `href="/applications/shop/deployment.apps/typo"`) {
		t.Errorf("a denied workload has no link: %s", denials)
	}
}

func TestLinks_KeepTheSelectedNamespace(t *testing.T) {
	handler := serveTwoPools(t, untidy)
	for _, target := range []string{
		"/", "/applications", "/applications/shop/-", "/applications/shop/deployment/web", "/denials", "/classes", "/nodes", "/nodes/general-1", "/tenants", "/drain",
	} {
		page := call(handler, http.MethodGet, target+"?namespace=shop", "", nil).Body.String()
		_, content, _ := strings.Cut(page, "<main")
		for _, link := range pageLink.FindAllStringSubmatch(content, -1) {
			if !strings.Contains(link[1], "namespace=") {
				t.Errorf("%s links to %s", target, link[1])
			}
		}
		if strings.Contains(content, "<form") && !strings.Contains(content, `name="namespace"`) {
			t.Errorf("the form of %s drops the namespace", target)
		}
	}
}

func TestOverview_CountsAreThoseOfStatus(t *testing.T) {
	handler := serveTwoPools(t, untidy)
	page := call(handler, http.MethodGet, "/", "", nil).Body.String()
	_, checks, _ := strings.Cut(page, `id="checks"`)

	counts := regexp.MustCompile(`<a(?: href="([^"]*)")?><strong>(\d+)</strong> \w+ ([^<]*)`).FindAllStringSubmatch(page, -1)
	if len(counts) < 3 || counts[0][1] == "" {
		t.Fatalf("the overview has the counts %q", counts)
	}
	for _, count := range counts {
		link, number, words := count[1], count[2], count[3]
		if !strings.Contains(checks, number+" "+words) {
			t.Errorf("the check on the workloads does not say %s %s: %s", number, words, wordsOf(checks))
		}
		if link == "" {
			continue
		}
		if list := call(handler, http.MethodGet, html.UnescapeString(link), "", nil).Body.String(); !strings.Contains(list, fmt.Sprintf(`"count">%s workload`, number)) {
			t.Errorf("%s %s leads to: %s", number, words, wordsOf(list))
		}
	}
}

func TestSearch_SaysThatNothingMatches(t *testing.T) {
	handler := serveTwoPools(t, untidy)
	for _, target := range []string{"/applications", "/denials", "/tenants", "/classes", "/nodes"} {
		if text := wordsOf(call(handler, http.MethodGet, target+"?search=nothing", "", nil).Body.String()); !strings.Contains(text, " match. Show all") {
			t.Errorf("%s: %s", target, text)
		}
	}
}

func TestSearch_FindsAWorkloadByEachOfItsNames(t *testing.T) {
	handler := serveTwoPools(t, untidy)
	for _, target := range []string{"/applications", "/denials"} {
		for _, name := range []string{"typo", "shop/typo", "deployment/typo"} {
			if page := call(handler, http.MethodGet, target+"?search="+name, "", nil).Body.String(); !strings.Contains(page, "/deployment.apps/typo") {
				t.Errorf("%s does not find %s: %s", target, name, wordsOf(page))
			}
		}
	}
}
