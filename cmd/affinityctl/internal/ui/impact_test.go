package ui

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// twoPools has a default class whose three nodes each hold one Pod of web, and a class that reserves its node for db.
const twoPools = `
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: warn, affinity.cozystack.io/inject: "true"}}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: general, annotations: {affinity.cozystack.io/is-default-class: "true"}}
spec: {nodeSelector: {pool: general}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: fast}
spec:
  nodeSelector: {pool: fast}
  tolerations: [{key: fast, operator: Exists, effect: NoSchedule}]
  exclusive: {taints: [{key: fast, effect: NoSchedule}], namespaces: [shop]}
---
{apiVersion: v1, kind: Node, metadata: {name: general-1, labels: {pool: general, zone: a, disk: ssd}}, status: $STATUS}
---
{apiVersion: v1, kind: Node, metadata: {name: general-2, labels: {pool: general, zone: a}}, status: $STATUS}
---
{apiVersion: v1, kind: Node, metadata: {name: general-3, labels: {pool: general, zone: b}}, status: $STATUS}
---
{apiVersion: v1, kind: Node, metadata: {name: fast-1, labels: {pool: fast}}, spec: {taints: [{key: fast, effect: NoSchedule}]}, status: $STATUS}
---
{apiVersion: v1, kind: Node, metadata: {name: spare-1, labels: {zone: a}}, status: $STATUS}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, uid: web}
spec: {replicas: 3, template: {spec: {containers: [{name: main, image: web, resources: {requests: {cpu: "5"}}}]}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: db, namespace: shop, uid: db, annotations: {affinity.cozystack.io/class: fast}}
spec: {replicas: 1, template: {spec: {containers: [{name: main, image: db}]}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: finished, namespace: shop}, spec: {containers: [{name: main, image: job}]}, status: {phase: Succeeded}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: other, namespace: other}}
`

func TestImpact_ShortFormChangesOnlyTheSelector(t *testing.T) {
	handler := serveTwoPools(t)

	const narrowed = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, spec: {nodeSelector: {pool: general, disk: ssd}},
  metadata: {name: general, annotations: {affinity.cozystack.io/is-default-class: "true"}}}`
	const fails, safe = "The change fails the check: 1 workload could not restart", "The change is safe"
	for _, tt := range []struct{ name, query, want string }{
		{"the class stays the default", "what=class&of=general&to=pool=general,disk=ssd", fails},
		{"the same edit as a manifest", "manifest=" + url.QueryEscape(narrowed), fails},
		{"the class keeps its tolerations and its reservation", "what=class&of=fast&to=pool=fast", safe + ": it affects no existing workload"},
		{"the stored keys of the selector are removed", "what=class&of=general&to=zone=a", safe},
		{"a node loses a label", "what=label&of=general-3&to=pool-", fails},
		{"a node keeps its other labels", "what=label&of=general-3&to=rack=r1", safe},
	} {
		if body := call(handler, http.MethodGet, "/impact?"+tt.query, "", nil).Body.String(); !strings.Contains(body, tt.want) {
			t.Errorf("%s: want %q:\n%s", tt.name, tt.want, body)
		}
	}
}

func TestImpact_ShowsLossesOfIdleCluster(t *testing.T) {
	items, err := os.ReadFile(testdata + "idle/cluster.json")
	if err != nil {
		t.Fatal(err)
	}
	snapshot := filepath.Join(t.TempDir(), "snapshot.json")
	if err := os.WriteFile(snapshot, []byte(`{"apiVersion":"v1","kind":"List","items":`+string(items)+"}"), 0o600); err != nil {
		t.Fatal(err)
	}
	backend := fileBackend(snapshot)
	if err := backend.base.LoadSnapshotSettings(); err != nil {
		t.Fatal(err)
	}
	if err := backend.Load(t.Context()); err != nil {
		t.Fatal(err)
	}
	handler := New(Config{Backend: backend, Static: true, Token: token, LogError: func(text string) { t.Log(text) }})

	const withoutDefault = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: general, uid: a}, spec: {nodeSelector: {pool: general}}}`
	for query, texts := range map[string][]string{
		"what=label&of=eu-1&to=residency-": {"The change fails the check: 1 AffinityClass could not start new Pods", "keep the label residency=eu on node eu-1"},
		// The class is then no longer the default of three namespaces.
		"manifest=" + url.QueryEscape(withoutDefault): {"The change passes with warnings", "The same holds for Namespace preview-42, shop."},
	} {
		body := call(handler, http.MethodGet, "/impact?"+query, "", nil).Body.String()
		for _, want := range append(texts, " after the change:") {
			if strings.Count(body, want) != 1 {
				t.Errorf("%s: want %q once:\n%s", query, want, body)
			}
		}
	}
}

func TestImpact_ComparesWithStoredWorkloadOfSnapshot(t *testing.T) {
	for _, tt := range []struct{ directory, want string }{
		{"operator-field-is-not-evaluated", "Could not determine the effect of the change"},
		{"env-edit-starts-a-rollout", "The change fails the check"},
		{"env-edit-starts-a-rollout-guard", "The change is safe"},
	} {
		read := func(name string) string {
			text, err := os.ReadFile(filepath.Join("../cases/testdata/impact", tt.directory, name))
			if err != nil {
				t.Fatal(err)
			}
			return string(text)
		}

		handler := serveSnapshot(t, read("cluster.yaml"))
		body := call(handler, http.MethodGet, "/impact?manifest="+url.QueryEscape(read("change.yaml")), "", nil).Body.String()
		if !strings.Contains(body, tt.want) {
			t.Errorf("%s: want %q:\n%s", tt.directory, tt.want, body)
		}
	}
}
