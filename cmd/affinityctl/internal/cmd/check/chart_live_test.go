package check_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

const feature = `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"feature","namespace":"shop"}}`

func TestChart_LiveLookup(t *testing.T) {
	t.Parallel()
	lookup := filepath.Join(smallCharts, "lookup")
	for _, tt := range []struct {
		name    string
		objects string
		forbid  []string
		code    int
		want    []string
		stderr  string
	}{
		{"existing object", feature, nil, 1, []string{"Denied ContractBroken Pod lookup"}, ""},
		{"missing object", "", nil, 0, nil, ""},
		{"forbidden object", feature, []string{"configmaps"}, 4, nil, `cannot get resource "configmaps"`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			cluster := apiserver.New(t, tt.objects)
			cluster.Forbid(tt.forbid...)
			code, out, errs := checkChart(t, lookup, "--class", "dc1", "-o", "json", "--live", "--kubeconfig", cluster.Kubeconfig(t, ""))
			if code != tt.code || !strings.Contains(errs, tt.stderr) || tt.stderr == "" && errs != "" {
				t.Fatalf("exit code %d: %s%s", code, out, errs)
			}
			if tt.stderr == "" {
				if diff := cmp.Diff(tt.want, resultLines(t, out)); diff != "" {
					t.Errorf("wanted (-), got (+):\n%s", diff)
				}
			}
		})
	}
}

func TestChart_ForbiddenPlatformValues(t *testing.T) {
	t.Parallel()
	cluster := apiserver.New(t, "")
	cluster.Forbid("secrets")
	code, out, errs := checkChart(t, filepath.Join(smallCharts, "lookup"), "--class", "dc1", "--live", "--kubeconfig", cluster.Kubeconfig(t, ""))
	if code != 4 || !strings.Contains(errs, "Secret shop/cozystack-values") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}

func TestChart_PlatformValues(t *testing.T) {
	t.Parallel()
	dir := writeChart(t, map[string]string{"templates/a.yaml": `apiVersion: v1
kind: Pod
metadata: {name: "{{ .Values._cluster.name }}-{{ .Values.size }}"}
spec: {nodeSelector: {topology.kubernetes.io/zone: dc1}}
`, "values.yaml": "{size: chart, _cluster: {name: chart}}\n"})
	file := filepath.Join(t.TempDir(), "platform.yaml")
	if err := os.WriteFile(file, []byte("{size: platform, _cluster: {name: file}}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	cluster := apiserver.New(t, `{"apiVersion":"v1","kind":"Secret","metadata":{"name":"cozystack-values","namespace":"shop"},"stringData":{"values.yaml":"_cluster: {name: secret}"}}`)
	live := []string{"--live", "--kubeconfig", cluster.Kubeconfig(t, "")}
	for _, tt := range []struct {
		name string
		args []string
		want string
	}{
		{"none", nil, "chart-chart"},
		{"from a file", []string{"--platform-values", file}, "file-platform"},
		{"the release's values override the file", []string{"--platform-values", file, "--set", "size=own"}, "file-own"},
		{"from the namespace's Secret", live, "secret-chart"},
		{"the file overrides the Secret", append([]string{"--platform-values", file}, live...), "file-platform"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, out, errs := checkChart(t, dir, append(tt.args, "--class", "dc1", "-o", "json")...)
			if got := resultLines(t, out); len(got) != 1 || got[0] != "Allowed ContractKept Pod "+tt.want || errs != "" {
				t.Errorf("got %q %s, want %s", got, errs, tt.want)
			}
		})
	}
}
