package ui

import (
	"net/http"
	"strings"
	"testing"
)

func TestOverview_NamesPendingWorkloadsUnderBlockedNow(t *testing.T) {
	handler := serveSnapshot(t, taintedNodes+`---
{apiVersion: v1, kind: Service, metadata: {name: tenant, namespace: shop, uid: s}}
---
{apiVersion: v1, kind: Pod, spec: {nodeSelector: {disk: none}, containers: [{name: a}]},
 metadata: {name: synced, namespace: shop, ownerReferences: [{apiVersion: v1, kind: Service, name: tenant, uid: s, controller: true}]},
 status: {phase: Pending, conditions: [{type: PodScheduled, status: "False", reason: Unschedulable}]}}
`)
	_, rest, _ := strings.Cut(call(handler, http.MethodGet, "/", "", nil).Body.String(), "Blocked now")
	if section, _, _ := strings.Cut(rest, "</section>"); !strings.Contains(section, "shop/synced") {
		t.Errorf("the section does not name the Pending Pod: %s", section)
	}
}
