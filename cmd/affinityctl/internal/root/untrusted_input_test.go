package root_test

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/denials"
)

// The API server accepts any string as a claimName, and YAML has several line terminators.
func TestDrain_ManifestEscapesClaimNames(t *testing.T) {
	t.Parallel()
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
		code, out, errs := clitest.Invoke(t, strings.ReplaceAll(cluster, "|", end), "drain", "n1", "--snapshot", "-", "-o", "manifest", "--image", "pause")
		applied := &unstructured.Unstructured{}
		err := yaml.NewYAMLOrJSONDecoder(strings.NewReader(out), 4096).Decode(applied) // as kubectl reads
		if code != 0 || err != nil || applied.GetKind() != "Pod" || !strings.Contains(out, "taken") {
			t.Errorf("%s: a %s is applied: exit code %d, %v, %s\n%q", end, applied.GetKind(), code, err, errs, out)
		}
	}
}

// Anyone who can edit a namespace can create Events with any source.
func TestOutput_EscapesClusterText(t *testing.T) {
	t.Parallel()
	const event = `{apiVersion: v1, kind: Event, metadata: {name: a, namespace: shop}, type: Warning, source: {component: affinity-webhook},
  message: "\e[2J\r\x9bNo recent denials."}`
	const refusal = `{apiVersion: v1, kind: Status, message: "\e[2J"}`
	for stdin, command := range map[string]string{event: "denials", refusal: "tenants"} {
		_, out, errs := clitest.Invoke(t, stdin, command, "-f", "-")
		if said := out + errs; strings.ContainsAny(said, "\x1b\r\u009b") || !strings.Contains(said, "[U+001B][2J") {
			t.Errorf("%s: %q", command, said)
		}
	}
}

func TestOutput_RemovesNewlines(t *testing.T) {
	t.Parallel()
	const forged = `x\nAll is well.`
	const owned = `{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: shop, ownerReferences: [{apiVersion: v1, kind: "` + forged + `", name: "` + forged + `", uid: u}]},
  spec: {nodeName: n1, containers: [{name: a}], volumes: [{name: v, persistentVolumeClaim: {claimName: "` + forged + `"}}]}}`
	const others = `
---
{apiVersion: v1, kind: Node, metadata: {name: n2}, status: {allocatable: {cpu: "4", pods: "9"}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: other, namespace: shop}}
---
{apiVersion: v1, kind: Event, metadata: {name: a, namespace: shop}, type: Warning, source: {component: affinity-webhook}, reason: "` + forged + `", message: "` + forged + `"}`
	for _, args := range []string{"denials -f -", "drain n1 --snapshot -", "preview pod/a -n shop --snapshot -", "lineage pod/a -n shop -f -"} {
		_, out, errs := clitest.Invoke(t, clitest.SingleNode+owned+others, strings.Fields(args)...)
		if !strings.Contains(out, "x All is well.") || strings.Contains(out, "\nAll is well.") {
			t.Errorf("%s: %s%s", args, out, errs)
		}
	}
}

func TestOutput_EscapesFileText(t *testing.T) {
	t.Parallel()
	const named = `{apiVersion: v1, kind: Pod, metadata: {name: "\e[2J\x9b", namespace: shop, annotations: {affinity.cozystack.io/binary: '%s'}}, spec: {nodeName: n1, container: []}}` + "\n---\n"
	malformed := fmt.Sprintf(named, "{")
	for args, stdin := range map[string]string{
		"check -f -":                               malformed,
		"check -f - -o github":                     malformed,
		"nodes --snapshot -":                       malformed,
		"binary convert":                           fmt.Sprintf(named, `{"a":1}`),
		"maintain n1 -f - -o script --image pause": malformed + clitest.SingleNode,
	} {
		_, out, errs := clitest.Invoke(t, stdin, strings.Fields(args)...)
		if said := out + errs; strings.ContainsAny(said, "\x1b\u009b") || !strings.Contains(said, "[2J[U+009B]") {
			t.Errorf("%s: %.600q", args, said)
		}
	}
}

func TestOutput_JSONAndYAMLStayParsable(t *testing.T) {
	t.Parallel()
	const event = `{apiVersion: v1, kind: Event, metadata: {name: a, namespace: shop}, type: Warning, source: {component: affinity-webhook}, reason: "\x7f\x85\x9b\uffff"}`
	for _, format := range []string{"json", "yaml"} {
		code, out, errs := clitest.Invoke(t, event, "denials", "-f", "-", "-o", format)
		var read denials.Report
		if err := yaml.Unmarshal([]byte(out), &read); code != 0 || err != nil || read.Denials[0].Reason != "\x7f\u0085\u009b\uffff" {
			t.Errorf("%s: exit code %d, %v: %q %s", format, code, err, out, errs)
		}
	}
}
