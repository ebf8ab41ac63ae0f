package ui

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// crowdedCluster returns a handler for a cluster with five denied workloads, five that work, and two namespaces whose
// allowed classes are not enforced.
func crowdedCluster(t *testing.T) http.Handler {
	t.Helper()
	objects := []string{
		"{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}",
		"{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: 'true'}, annotations: {affinity.cozystack.io/default-class: dc1}}}",
		"{apiVersion: v1, kind: Namespace, metadata: {name: lab, labels: {affinity.cozystack.io/enforce: warn}, annotations: {affinity.cozystack.io/allowed-classes: dc1}}}",
		"{apiVersion: v1, kind: Namespace, metadata: {name: lab2, labels: {affinity.cozystack.io/enforce: warn}, annotations: {affinity.cozystack.io/allowed-classes: dc1}}}",
		"{apiVersion: v1, kind: Pod, metadata: {name: lone, namespace: lab}, spec: {nodeName: n1, nodeSelector: {zone: dc1}, containers: [{name: a}]}}",
		`{apiVersion: v1, kind: ConfigMap, metadata: {name: affinity-webhook-settings, namespace: kube-public},
			data: {settings.json: '{"namespace":"affinity-system","name":"affinity-webhook","tenantSource":"tenants","platform":{"mode":"deny"},"unsatisfiableRequire":"Deny"}'}}`,
		"{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: dc1}}, status: {allocatable: {cpu: 8, memory: 8Gi, pods: 110}, conditions: [{type: Ready, status: 'True'}]}}",
	}
	const deployment = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: %s%d, namespace: shop}, spec: {template: {spec: {nodeSelector: {%s}, containers: [{name: a}]}}}}"
	const event = "{apiVersion: v1, kind: Event, metadata: {name: e%d, namespace: shop}, type: Warning, source: {component: affinity-webhook}, " +
		"reason: ContractBroken, message: 'denied %[1]d', involvedObject: {kind: Deployment, name: bad%[1]d}}"
	for i := range 5 {
		objects = append(objects, fmt.Sprintf(deployment, "bad", i, "zone: dc2"), fmt.Sprintf(deployment, "good", i, ""), fmt.Sprintf(event, i))
	}

	snapshot := filepath.Join(t.TempDir(), "snapshot.yaml")
	if err := os.WriteFile(snapshot, []byte(strings.Join(objects, "\n---\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	backend := fileBackend(snapshot)
	if err := backend.base.LoadSnapshotSettings(); err != nil {
		t.Fatal(err)
	}
	return New(Config{Backend: backend, Static: true, Token: token, LogError: func(text string) { t.Log(text) }})
}

// taintNode is the page for a change that stops every workload of crowdedCluster.
var taintNode = "/impact?namespace=shop&manifest=" + url.QueryEscape("{apiVersion: v1, kind: Node, metadata: {name: n1}, spec: {taints: [{key: paused, effect: NoSchedule}]}}")

func TestViews_ShowSharedCauseOnce(t *testing.T) {
	handler := crowdedCluster(t)
	for target, tt := range map[string]struct{ cause, lastObject string }{
		"/denials":             {"conflicts with", "bad4"},
		"/applications/shop/-": {"conflicts with", "bad4"},
		"/namespaces":          {"admits Pods outside", "lab2"},
		taintNode:              {"paused:NoSchedule", "good4"},
	} {
		_, page, _ := strings.Cut(call(handler, http.MethodGet, target, "", nil).Body.String(), `<div id="live"`)
		withoutFixes := regexp.MustCompile(`<p class="fix">.*?</p>`).ReplaceAllString(page, "")
		if strings.Count(withoutFixes, tt.cause) != 1 || !strings.Contains(page, tt.lastObject) {
			t.Errorf("%s: want %q once, and %s:\n%s", target, tt.cause, tt.lastObject, page)
		}
	}
}

// A page has no flags. Only a whole command, which the user can copy, may have some.
func TestViews_AdviseNoFlag(t *testing.T) {
	handler := crowdedCluster(t)
	commands := regexp.MustCompile(`(?s)<div class="code">.*?</div>|<textarea.*?</textarea>`)
	flag := regexp.MustCompile(`.{0,80}[\s>(](--[a-z]|-[a-zA-Z]\b).{0,40}`)
	for _, target := range []string{
		"/", "/applications", "/applications/shop/-", "/applications/shop/deployment/bad0", "/denials", "/namespaces", "/tenants", "/classes", "/classes?namespace=lab", "/classes/dc1", "/nodes", "/nodes/n1",
		"/drain?node=n1", "/drain?class=dc1", "/preview?object=deployment/good0&namespace=shop",
		taintNode, "/impact?what=label&of=n1&to=zone-", "/impact?what=class&of=dc1&to=zone%3Ddc3",
	} {
		response := call(handler, http.MethodGet, target, "", nil)
		if found := flag.FindString(commands.ReplaceAllString(response.Body.String(), "")); found != "" || response.Code != http.StatusOK {
			t.Errorf("%s: status %d: %s", target, response.Code, found)
		}
	}
}
