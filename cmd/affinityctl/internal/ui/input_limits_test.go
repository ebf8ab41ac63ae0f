package ui

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
)

// Parsing 1e-99999999 takes a minute and cannot be cancelled.
func TestCheckInputLimits_ExpensiveQuantity(t *testing.T) {
	const pod = `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{"overhead":{"cpu":%s}}}`
	for quantity, refused := range map[string]bool{
		`"1e3"`: false, `"500m"`: false, `"1e-99999999"`: true, `" 1E\u002d99999999 "`: true, `1e-99999999`: true, `"1e99999999"`: true, `"` + strings.Repeat("1", 700_000) + `m"`: true,
	} {
		if err := checkInputLimits(fmt.Sprintf(pod, quantity)); (err != nil) != refused {
			t.Errorf("%.30s: %.300v", quantity, err)
		}
	}
}

func TestCheckInputLimits_AcceptsOrdinaryManifests(t *testing.T) {
	const panel = `{"id":1,"gridPos":{"h":8,"w":12,"x":0,"y":0},"targets":[{"expr":"sum(rate(a[5m])) by (b, c)"}]},`
	dashboard := "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {a.json: '" + strings.Repeat(panel, 900<<10/len(panel)) + "'}}\n---\n"
	const deployment = `apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels:
    commit: "4e81925"
spec:
  selector:
    matchLabels:
      commit: "4e81925"
  template:
    spec:
      containers:
      - name: web
        image: web
        args: ["12e4567890"]
        env:
        - name: COMMIT
          value: "4e819251"
---
`
	for name, text := range map[string]string{
		"a commit hash":              deployment,
		"a commit hash in values":    `{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: a}, spec: {values: {tag: "4e81925"}}}`,
		"dashboards of nearly 4 MiB": strings.Repeat(dashboard, 4),
		"workloads of nearly 4 MiB":  strings.Repeat(deployment, maxInputBytes/len(deployment)),
	} {
		if err := checkInputLimits(text); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A form is limited in size, but it can expand. Behind a proxy it is parsed before any permission
// is checked.
func TestInputLimits_ExpandingManifest(t *testing.T) {
	b := fileBackend(previewSnapshot)
	const node = "{apiVersion: v1, kind: Node, metadata: {name: node-a, labels: {a: b}}}\n"
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	if _, err := io.WriteString(packer, node); errors.Join(err, packer.Close()) != nil {
		t.Fatal(err)
	}
	var repeated string
	for i := range 8 {
		repeated += fmt.Sprintf("{apiVersion: v1, kind: Node, metadata: {name: n%d}, spec: {podCIDRs: [&a %s%s]}}\n---\n", i, strings.Repeat("a", 8000), strings.Repeat(", *a", 100))
	}
	pod := func(more string) string {
		return `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{"containers":[{"name":"c","args":[` + more + `"a"]}]}}`
	}
	const impact, preview = "/impact", "/preview?replicas=1000"
	for _, tt := range []struct {
		name       string
		target     string
		text, want string
	}{
		{"a node", impact, node, ""},
		{"gzip", impact, packed.String(), "the manifest: document 1"},
		{"aliases in many documents", impact, repeated, "expands to more than"},
		{"many values", impact, "{apiVersion: v1, kind: Node, metadata: {name: a}, spec: {podCIDRs: [a" + strings.Repeat(",a", maxInputValues) + "]}}", "more than 300000 values"},
		{"too many values to count", impact, "[a" + strings.Repeat(",a", maxEstimatedValues) + "]", "more than 300000 values"},
		{"copies", preview, pod(""), ""},
		{"copies of many values", preview, pod(strings.Repeat(`"a",`, 1500)), "too many to place at once"},
		{"copies of a long one", preview, pod(`"` + strings.Repeat("a", 300<<10) + `",`), "too many to place at once"},
	} {
		status, body := fetchJSON(b, tt.target, tt.text)
		if (status == http.StatusOK) != (tt.want == "") || !strings.Contains(body, tt.want) {
			t.Errorf("%s: status %d, %.200q", tt.name, status, body)
		}
	}
}

// Anyone who can send the user a link can choose the number of replicas.
func TestPreview_LimitsReplicas(t *testing.T) {
	b := fileBackend(previewSnapshot)
	const pod, many = `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{"containers":[{"name":"c"}]}}`, "Pods are too many to place at once"
	const deployment = `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"%s"},"spec":{"replicas":%d,"template":{"spec":{"containers":[{"name":"c"}]}}}}` + "\n---\n"
	for _, tt := range []struct{ name, replicas, manifest, want string }{
		{"few", "3", pod, ""},
		{"copies of a Pod", "1001", pod, "1001 " + many},
		{"by the manifest", "", fmt.Sprintf(deployment, "a", 1001), "Deployment a: 1001 " + many},
		{"Machines", "", `{"apiVersion":"kairon.zyvor.dev/v1alpha1","kind":"MachineSet","metadata":{"name":"m"},"spec":{"replicas":1001}}`, "MachineSet m: 1001 " + many},
		{"by several", "", fmt.Sprintf(deployment, "a", 600) + fmt.Sprintf(deployment, "b", 600), "1200 " + many},
	} {
		status, body := fetchJSON(b, "/preview?replicas="+tt.replicas, tt.manifest)
		if (status == http.StatusOK) != (tt.want == "") || !strings.Contains(body, tt.want) {
			t.Errorf("%s: status %d, %.200q", tt.name, status, body)
		}
	}
}

func TestPreview_TakesAThousandPodsOfOrdinarySize(t *testing.T) {
	deployment := func(variables int) string {
		env := strings.Repeat(`{"name":"A","valueFrom":{"secretKeyRef":{"name":"settings","key":"a"}}},`, variables) + `{"name":"B"}`
		return `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"a","annotations":{"applied":"` + strings.Repeat(",", 5000) + `"}},
			"spec":{"template":{"spec":{"containers":[{"name":"c","env":[` + env + `]},{"name":"d","env":[` + env + `]}]}}}}`
	}
	b := fileBackend(previewSnapshot)
	if status, body := fetchJSON(b, "/preview?replicas=1000", deployment(56)); status != http.StatusOK {
		t.Errorf("status %d, %.200q", status, body)
	}
	if status, body := fetchJSON(b, "/preview?replicas=1000", deployment(1000)); !strings.Contains(body, "Pods are too many") {
		t.Errorf("a huge template: status %d, %.200q", status, body)
	}
}
