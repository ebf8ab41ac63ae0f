package check_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// results is the part of the JSON report that these tests read.
type results struct {
	Results []struct {
		Verdict, Reason, Message, Path string
		Object                         struct{ Kind, Name string }
		Violations, Fixes              []struct{ Field string }
	}
	Summary struct{ Allowed, Denied, Unknown int }
}

func checkFile(t *testing.T, file string, args ...string) (int, results) {
	t.Helper()
	args = append([]string{"check", "-f", file, "--classes", "testdata/classes.yaml", "--class", "dc1", "-o", "json"}, args...)
	code, out, errs := clitest.Invoke(t, "", args...)
	var r results
	if err := json.Unmarshal([]byte(out), &r); err != nil {
		t.Fatalf("%s: %v, stderr %s", file, err, errs)
	}
	return code, r
}

// deniedFields returns the fields listed in the "# denied:" comment on the first line of a manifest.
func deniedFields(t *testing.T, file string) []string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	first, _, _ := strings.Cut(string(text), "\n")
	list, ok := strings.CutPrefix(first, "# denied: ")
	if !ok {
		t.Fatalf("%s does not say what is denied", file)
	}
	return strings.Split(list, ", ")
}

func TestCheck_OperatorResources(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob(filepath.Join(clitest.OperatorsDir, "*.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			code, found := checkFile(t, file)
			var fields []string
			for _, r := range found.Results {
				for _, v := range r.Violations {
					fields = append(fields, v.Field)
					if len(r.Fixes) == 0 || r.Fixes[0].Field != v.Field {
						t.Errorf("%+v does not change %s", r.Fixes, v.Field)
					}
				}
			}
			if strings.HasSuffix(file, ".good.yaml") {
				if code != 0 || found.Summary.Allowed == 0 || len(fields) > 0 {
					t.Errorf("exit code %d, %+v, %v", code, found.Summary, fields)
				}
				return
			}
			if diff := cmp.Diff(deniedFields(t, file), fields); code != 1 || diff != "" {
				t.Errorf("exit code %d; denied (-), got (+):\n%s", code, diff)
			}
		})
	}
}

const unknownKind = `apiVersion: example.org/v1
kind: Cache
metadata: {name: a, namespace: shop}
spec:
  size: 3
  pods: {tolerations: [], nodeSelector: {topology.kubernetes.io/zone: dc1}}
`

func workloadOf(apiVersion, kind string) string {
	return `{"apiVersion":"` + apiVersion + `","kind":"` + kind + `","metadata":{"name":"a"},"spec":{"template":{"spec":{"containers":[]}}}}`
}

func TestCheck_UnknownKinds(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name, text string
		unknown    int
		message    string
	}{
		{"with fields of a Pod", unknownKind, 1, "Cache shop/a: not checked: spec.pods.nodeSelector looks like a Pod field"},
		{"with containers in a list", `{"apiVersion":"example.org/v1","kind":"Farm","metadata":{"name":"a"},"spec":{"workers":[{"containers":[]}]}}`, 1, "spec.workers[0].containers"},
		{"without a field of a Pod", `{"apiVersion":"example.org/v1","kind":"Rule","metadata":{"name":"a"},"spec":{"affinity":"none"}}`, 0, ""},
		{"status is ignored", `{"apiVersion":"example.org/v1","kind":"Rule","metadata":{"name":"a"},"status":{"affinity":{}}}`, 0, ""},
		{"a misspelled kind", workloadOf("apps/v1", "Deploymnet"), 1, "Kubernetes has no kind Deploymnet in apps/v1; did you mean Deployment of apps/v1?"},
		{"in lower case", workloadOf("apps/v1", "deployment"), 1, "did you mean Deployment of apps/v1?"},
		{"in a group that is gone", workloadOf("extensions/v1beta1", "Deployment"), 1, "did you mean Deployment of apps/v1?"},
		{"in another group", workloadOf("v1", "CronJob"), 1, "did you mean CronJob of batch/v1?"},
		{"a kind without a close match", workloadOf("v1", "Xyzzy"), 1, "Kubernetes has no kind Xyzzy in v1"},
		{"a definition", `{"apiVersion":"apiregistration.k8s.io/v1","kind":"APIService","metadata":{"name":"a"}}`, 0, ""},
		{"a built-in kind without Pods", `{"apiVersion":"node.k8s.io/v1","kind":"RuntimeClass","metadata":{"name":"a"},"scheduling":{"nodeSelector":{},"tolerations":[]}}`, 0, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "a.yaml")
			if err := os.WriteFile(file, []byte(tt.text), 0o600); err != nil {
				t.Fatal(err)
			}
			code, found := checkFile(t, file)
			if found.Summary.Unknown != tt.unknown || code != tt.unknown {
				t.Fatalf("exit code %d, %+v", code, found)
			}
			if tt.unknown > 0 && (found.Results[0].Reason != "NotChecked" || !strings.Contains(found.Results[0].Message, tt.message)) {
				t.Errorf("got %+v, want %q", found.Results[0], tt.message)
			}
		})
	}
}

func TestCheck_PathsAddKinds(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name, paths string
		code        int
		summary     string
		stderr      string
	}{
		{"a role", "kinds:\n- {group: example.org, kind: Cache, roles: [{at: spec, pod: [pods], nodeSelector: [nodeSelector]}]}\n", 0, "The check passes: 1 object is allowed.\n", ""},
		{"other Pods", "kinds:\n- {group: example.org, kind: Cache, roles: [{at: spec, pod: [template], nodeSelector: [nodeSelector]}]}\n", 1, "The check fails: 1 object would be denied.\n", ""},
		{"no Pods", "kinds:\n- {group: example.org, kind: Cache}\n", 0, "The check passes, but it proves nothing: the input has no workload.\n", ""},
		{"a field that is not known", "kinds:\n- {group: example.org, kind: Cache, rolls: []}\n", 2, "", `unknown field "kinds[0].rolls"`},
		{"an invalid path", "kinds:\n- {group: example.org, kind: Cache, roles: [{at: spec..a, bare: b}]}\n", 2, "", `kinds[0].roles[0].at: "spec..a"`},
		{"nothing", "kinds: []\n", 2, "", "kinds: the list is empty"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "paths.yaml")
			if err := os.WriteFile(file, []byte(tt.paths), 0o600); err != nil {
				t.Fatal(err)
			}
			code, out, errs := clitest.Invoke(t, unknownKind, "check", "-f", "-", "--classes", "testdata/classes.yaml", "--class", "dc1", "--paths", file)
			if code != tt.code || !strings.Contains(out, tt.summary) || !strings.Contains(errs, tt.stderr) {
				t.Errorf("exit code %d\n%s%s", code, out, errs)
			}
			if code == 2 && !strings.HasPrefix(errs, "error: "+file) {
				t.Errorf("%q does not name the file", errs)
			}
		})
	}
}
