package main

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
)

// The API server takes any text for the name of a claim, and YAML has more ends of a line than one.
func TestNoTenantWritesWhatIsAppliedForADrain(t *testing.T) {
	const cluster = `
{apiVersion: v1, kind: Node, metadata: {name: n1}, status: {allocatable: {cpu: "4", pods: "9"}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2}, status: {allocatable: {cpu: "4", pods: "9"}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: other, namespace: shop}}
---
{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: shop}, spec: {nodeName: n1, containers: [{name: a}], volumes: [{name: v,
  persistentVolumeClaim: {claimName: "x|apiVersion: rbac.authorization.k8s.io/v1|kind: ClusterRoleBinding|metadata: {name: taken}|---|#"}}]}}
`
	for _, end := range []string{`\r`, `\u0085`, `\u2028`, `\u2029`, `\n`} {
		code, out, errs := invoke(t, strings.ReplaceAll(cluster, "|", end), "drain", "n1", "--snapshot", "-", "-o", "manifest", "--image", "pause")
		applied := &unstructured.Unstructured{}
		err := yaml.NewYAMLOrJSONDecoder(strings.NewReader(out), 4096).Decode(applied) // as kubectl reads
		if code != 0 || err != nil || applied.GetKind() != "Pod" || !strings.Contains(out, "taken") {
			t.Errorf("%s: a %s is applied: exit code %d, %v, %s\n%q", end, applied.GetKind(), code, err, errs, out)
		}
	}
}

// Who may edit a namespace may write Events there, in anybody's name.
func TestNoTenantWritesToTheTerminal(t *testing.T) {
	const event = `{apiVersion: v1, kind: Event, metadata: {name: a, namespace: shop}, type: Warning, source: {component: affinity-webhook},
  message: "\e[2J\r\x9bNothing was refused lately."}`
	const refusal = `{apiVersion: v1, kind: Status, message: "\e[2J"}`
	for stdin, verb := range map[string]string{event: "denials", refusal: "tenants"} {
		_, out, errs := invoke(t, stdin, verb, "-f", "-")
		if said := out + errs; strings.ContainsAny(said, "\x1b\r\u009b") || !strings.Contains(said, "[U+001B][2J") {
			t.Errorf("%s: %q", verb, said)
		}
	}
}
