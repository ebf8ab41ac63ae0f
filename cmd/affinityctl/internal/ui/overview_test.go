package ui

import (
	"net/http"
	"strings"
	"testing"
)

const pendingPod = `---
{apiVersion: v1, kind: Service, metadata: {name: tenant, namespace: shop, uid: s}}
---
{apiVersion: v1, kind: Pod, spec: {nodeSelector: {disk: none}, containers: [{name: a}]},
 metadata: {name: synced, namespace: shop, ownerReferences: [{apiVersion: v1, kind: Service, name: tenant, uid: s, controller: true}]},
 status: {phase: Pending, conditions: [{type: PodScheduled, status: "False", reason: Unschedulable}]}}
`

func TestOverview_NamesPendingWorkloadsUnderBlockedNow(t *testing.T) {
	handler := serveSnapshot(t, taintedNodes+pendingPod)
	_, rest, _ := strings.Cut(call(handler, http.MethodGet, "/", "", nil).Body.String(), "Blocked now")
	if section, _, _ := strings.Cut(rest, "</section>"); !strings.Contains(section, "shop/synced") {
		t.Errorf("the section does not name the Pending Pod: %s", section)
	}
}

func TestPages_ShowPendingPodsInRedWhateverTheCause(t *testing.T) {
	handler := serveSnapshot(t, taintedNodes+pendingPod)
	for target, want := range map[string]string{"/": `denied"><p class="heading">Note: Pod shop/synced: it has Pending Pods`, "/applications": `denied">it has Pending Pods`} {
		page := call(handler, http.MethodGet, target, "", nil).Body.String()
		if !strings.Contains(page, want) {
			t.Errorf("%s lacks %q: %s", target, want, page)
		}
		if strings.Contains(page, "created now") {
			t.Errorf("%s presents Pods that are Pending now as a prediction: %s", target, page)
		}
	}
}

func TestOverview_DrawsOnlyTheNodesThatAClassCanUse(t *testing.T) {
	const ready = `status: {conditions: [{type: Ready, status: "True"}], `
	const cordoned = "---\n{apiVersion: v1, kind: Node, metadata: {name: cordoned, labels: {zone: dc1}}, spec: {unschedulable: true}, status: {}}"
	handler := serveSnapshot(t, strings.ReplaceAll(taintedNodes+cordoned, "status: {", ready))

	_, rest, _ := strings.Cut(call(handler, http.MethodGet, "/", "", nil).Body.String(), "<article>")
	card, _, _ := strings.Cut(rest, "</article>")
	for text, want := range map[string]bool{
		"/classes/dc1": true, "/nodes/plain": true, "/nodes/spot": true, "/nodes/cordoned": true, "/nodes/gpu": false, "1 node with a taint": true,
	} {
		if strings.Contains(card, text) != want {
			t.Errorf("want %q in the card: %t: %s", text, want, card)
		}
	}
}

func TestOverview_ShowsSharedCauseOnce(t *testing.T) {
	_, pod, _ := strings.Cut(strings.TrimPrefix(pendingPod, "---\n"), "---\n")
	handler := serveSnapshot(t, taintedNodes+pendingPod+"---\n"+strings.Replace(pod, "name: synced", "name: second", 1))

	page := call(handler, http.MethodGet, "/", "", nil).Body.String()
	for _, once := range []string{"2 workloads cannot schedule Pods (", "Pod shop/synced</a>", "Pod shop/second</a>", `denied"><p class="heading">Note:`} {
		if strings.Count(page, once) != 1 {
			t.Errorf("want %q once: %s", once, page)
		}
	}
}
