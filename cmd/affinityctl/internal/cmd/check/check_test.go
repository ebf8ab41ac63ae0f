package check_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

func TestCheck_Golden(t *testing.T) {
	t.Parallel()
	clitest.AssumeLabelledOnly(t)
	tests := []struct {
		name string
		args []string
		code int
		file string
	}{
		{"text", []string{"-f", "testdata/input"}, 1, "shop.txt"},
		{"JSON", []string{"-f", "testdata/input", "-o", "json"}, 1, "shop.json"},
		{"YAML", []string{"-f", "testdata/input", "-o", "yaml"}, 1, "shop.yaml"},
		{"--class applies to every Pod", []string{"-f", "testdata/input", "--class", "fast"}, 1, "fast.txt"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"check", "--classes", "testdata/classes.yaml"}, tt.args...)...)
			if code != tt.code || errs != "" {
				t.Errorf("exit code %d, stderr %q", code, errs)
			}
			clitest.Golden(t, tt.file, out)
		})
	}
}

const goodPod = `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{"nodeSelector":{"topology.kubernetes.io/zone":"dc1"}}}`

func TestCheck_ExitCodes(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name, stdin string
		args        []string
		code        int
		stderr      string // a substring
	}{
		{"everything is admitted", goodPod, []string{"--class", "dc1", "--classes", "testdata/classes.yaml", "-f", "-"}, 0, ""},
		{"objects without Pods", `{"apiVersion":"v1","kind":"Service","metadata":{"name":"a"}}`, []string{"-f", "-"}, 0, ""},
		{"a class that is in no file", goodPod, []string{"--class", "dc9", "-f", "-"}, 2, "pass its file with --classes"},
		{"empty input", "", []string{"-f", "-"}, 2, "nothing to check: the files contain no objects"},
		{"empty input with --class", "# none\n", []string{"-f", "-", "--classes", "testdata/classes.yaml", "--class", "dc1"}, 2, "nothing to check"},
		{"no input flag", "", nil, 2, "specify what to check"},
		{"missing file", "", []string{"-f", "testdata/none.yaml"}, 2, "testdata/none.yaml"},
		{"a directory without Pods", "", []string{"-f", "testdata/examples/classes"}, 0, ""},
		{"a directory without manifests", "", []string{"-f", "testdata/golden", "--exclude", "*.json", "--exclude", "*.yaml"}, 2, "no .json, .yaml or .yml files"},
		{"no YAML: file, document and line", "a: b\n---\n{\n", []string{"-f", "-"}, 2, "standard input: document 1, line 1: the object has no apiVersion"},
		{"a template that is missing", `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"a"},"spec":{}}`, []string{"-f", "-"}, 2, "standard input: document 1, line 1: Deployment: spec.template is missing"},
		{"a selector of another type", `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{"nodeSelector":["a"]}}`, []string{"-f", "-"}, 2, "/spec/nodeSelector"},
		{"a class with an unknown field", `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"a"},"spec":{"nodeSelectorTerm":[]}}`, []string{"-f", "-"}, 2, `unknown field "spec.nodeSelectorTerm"`},
		{"a class of another version", `{"apiVersion":"cozystack.io/v9","kind":"AffinityClass","metadata":{"name":"a"}}`, []string{"-f", "-"}, 2, "cozystack.io/v9"},
		{"unknown flag", "", []string{"--nope"}, 2, "--nope"},
		{"unknown format", "", []string{"-f", "-", "-o", "xml"}, 2, "must be one of text, json, yaml, junit, sarif, github"},
		{"positional argument", "", []string{"pod.yaml"}, 2, "pod.yaml"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			code, _, errs := clitest.Invoke(t, tt.stdin, append([]string{"check"}, tt.args...)...)
			if code != tt.code || !strings.Contains(errs, tt.stderr) || (code == 2) != strings.HasPrefix(errs, "error: ") {
				t.Errorf("exit code %d, stderr %q; want %d and %q", code, errs, tt.code, tt.stderr)
			}
		})
	}
}

func TestCheck_InvalidDocumentPrintsNoResults(t *testing.T) {
	t.Parallel()
	code, out, _ := clitest.Invoke(t, goodPod+"\n---\n{", "check", "--class", "dc9", "-f", "-", "-o", "json")
	if code != 2 || out != "" {
		t.Errorf("exit code %d with results %q, though a document could not be read", code, out)
	}
}

func TestCheck_KeepsInputOrder(t *testing.T) {
	t.Parallel()
	_, out, _ := clitest.Invoke(t, `{"apiVersion":"v1","kind":"List","items":[`+strings.ReplaceAll(goodPod, `"a"`, `"z"`)+","+goodPod+`]}`, "check", "-f", "-", "-o", "json")
	var report struct {
		Results []struct{ Object struct{ Name string } }
	}
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		t.Fatal(err)
	}
	if report.Results[0].Object.Name != "z" || report.Results[1].Object.Name != "a" {
		t.Errorf("got %v", report.Results)
	}
}

func TestCheck_TextFitsWidth(t *testing.T) {
	t.Parallel()
	report := &check.Report{Notes: []string{"a note of more words than there is room for on a line of so few columns"},
		Results: []check.Result{{Verdict: "Denied", Code: 403, Problem: "a message of more words than there is room for on a line of so few columns"}}}
	const width = 50
	text := report.Text(width)
	for line := range strings.Lines(text) {
		if len(line) > width+1 {
			t.Errorf("%q is longer than %d columns", line, width)
		}
	}
	if said := strings.Join(strings.Fields(text), " "); !strings.Contains(said, "note: "+report.Notes[0]) || !strings.Contains(said, report.Results[0].Problem) {
		t.Errorf("something is lost:\n%s", text)
	}
}

func TestCheck_UnreadInputFails(t *testing.T) {
	t.Parallel()
	const pod = "{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: tenant-acme}}"
	for _, tt := range []struct {
		name, input, want string
		code              int
	}{
		{"an API server error", "{apiVersion: v1, kind: Status, message: forbidden}", "contains an API server error", 2},
		{"an items field, which kubectl applies instead of the object", "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, items: [" + pod + "]}", "its kind is not a List", 2},
		{"a tenant namespace without its Tenant", "---\n{apiVersion: v1, kind: Namespace, metadata: {name: tenant-root}}\n---\n" + pod, "its tenant may deny it", 1},
	} {
		if code, out, errs := clitest.Invoke(t, tt.input, "check", "-f", "-"); code != tt.code || !strings.Contains(out+errs, tt.want) {
			t.Errorf("%s: exit code %d: %s%s", tt.name, code, out, errs)
		}
	}
}

func TestCheck_OversizedPodIsAnError(t *testing.T) {
	t.Parallel()
	pod := `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{"tolerations":[{}` + strings.Repeat(",{}", 20_000) + "]}}"
	if code, out, errs := clitest.Invoke(t, pod, "check", "-f", "-"); code != 2 || !strings.Contains(errs, "spec.tolerations[") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}

func TestCheck_SchemalessCRDDoesNotHidePods(t *testing.T) {
	t.Parallel()
	open := clitest.WriteFile(t, `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: caches.a.org}, spec: {group: a.org, names: {kind: Cache},
  versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`)
	for spec, want := range map[string]int{"{size: 1}": 0, "{nodeSelector: {a: b}}": 1} {
		if code, out, errs := clitest.Invoke(t, "{apiVersion: a.org/v1, kind: Cache, metadata: {name: a}, spec: "+spec+"}", "check", "-f", "-", "--crds", open); code != want {
			t.Errorf("%s: exit code %d: %s%s", spec, code, out, errs)
		}
	}
}

// A gated Pod is admitted, but is denied when its last gate is removed.
func TestCheck_GatedViolationIsCIWarning(t *testing.T) {
	t.Parallel()
	const pod = "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {schedulingGates: [{name: queue}]}}"
	for format, want := range map[string]string{"github": "::warning ", "sarif": `"level": "warning"`, "junit": "<system-out>warning: "} {
		code, out, errs := clitest.Invoke(t, pod, "check", "-f", "-", "--classes", "testdata/classes.yaml", "--class", "dc1", "-o", format)
		if code != 0 || !strings.Contains(out, want) {
			t.Errorf("%s: exit code %d: %s%s", format, code, out, errs)
		}
	}
}

const binaryPath = "metadata.annotations[affinity.cozystack.io/binary]"

func TestCheck_BinaryAffinityValues(t *testing.T) {
	t.Parallel()
	pod := func(value string) string {
		return `{"apiVersion":"v1","kind":"Pod",` + clitest.PodWithBinaryValue(value)[1:] + `}`
	}
	deployment := func(value string) string {
		return `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"a"},"spec":{"template":` + clitest.PodWithBinaryValue(value) + `}}}`
	}
	const wrong = `{"require_with_tag":["a"],"require_without_tag":["a/b"]}`
	for _, tt := range []struct{ reason, object, verdict, field string }{
		{"a denied Pod names the field", pod(wrong), "Denied", binaryPath + ".require_without_tag[0]"},
		{"a denied template names the field", deployment(wrong), "Denied", "spec.template." + binaryPath + ".require_without_tag[0]"},
		{"a Pod is evaluated with its derived terms", pod(`{"require_with_tag":["a"]}`), "NotGoverned", ""},
		{"a template needs no derived terms", deployment(`{"require_with_tag":["a"]}`), "NotGoverned", ""},
		{"weights are accepted", pod(`{"a":-7}`), "NotGoverned", ""},
	} {
		t.Run(tt.reason, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, tt.object, "check", "-f", "-", "-o", "json")
			var report struct {
				Results []struct {
					Verdict, Reason, Message string
					Code                     int
					Violations               []struct{ Field, Message string }
				}
			}
			if err := json.Unmarshal([]byte(out), &report); err != nil || len(report.Results) != 1 {
				t.Fatalf("%v: %s%s", err, out, errs)
			}
			got := report.Results[0]
			if diff := cmp.Diff(tt.verdict, got.Verdict); diff != "" {
				t.Fatal(diff)
			}
			if tt.field == "" {
				return
			}
			if code != 1 || got.Code != 400 || got.Reason != "BinaryMalformed" || got.Violations[0].Field != tt.field || !strings.Contains(got.Message, tt.field+": ") {
				t.Errorf("exit code %d: %s", code, out)
			}
		})
	}
}
