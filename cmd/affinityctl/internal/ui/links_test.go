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
// a Pod on a deleted node, and a Tenant without a namespace. It also has Pods for each count of the overview.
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
		if w.Code != http.StatusOK || strings.Contains(content, "No workloads found") || strings.Contains(content, "No nodes match") {
			t.Errorf("%s, linked from %s: status %d: %s", target, sources[target], w.Code, wordsOf(content))
		}

		for _, match := range pageLink.FindAllStringSubmatch(w.Body.String(), -1) {
			if link := html.UnescapeString(match[1]); sources[link] == "" {
				sources[link] = target
				queue = append(queue, link)
			}
		}
	}

	if denials := call(handler, http.MethodGet, "/denials", "", nil).Body.String(); !strings.Contains(denials, `href="/applications/shop/-?workload=Deployment%2Ftypo"`) {
		t.Errorf("a denied workload has no link: %s", denials)
	}
}

func TestOverview_CountsMatchTheirLists(t *testing.T) {
	handler := serveTwoPools(t, untidy)
	countLink := regexp.MustCompile(`<a href="([^"]*)"><strong>(\d+)</strong> ([^<]*)`)
	for _, overview := range []string{"/", "/?namespace=shop"} {
		page := call(handler, http.MethodGet, overview, "", nil).Body.String()
		for _, label := range []string{"with Pending Pods", "Pod outside its class"} {
			if !strings.Contains(page, label) {
				t.Fatalf("%s lacks the count %q: %s", overview, label, wordsOf(page))
			}
		}

		for _, match := range countLink.FindAllStringSubmatch(page, -1) {
			want := fmt.Sprintf(`"count">%s workload`, match[2])
			if strings.Contains(match[3], "outside") {
				want = fmt.Sprintf(", %s of them outside", match[2])
			}
			if list := call(handler, http.MethodGet, html.UnescapeString(match[1]), "", nil).Body.String(); !strings.Contains(list, want) {
				t.Errorf("%s %s leads to: %s", match[2], match[3], wordsOf(list))
			}
		}
	}
}
