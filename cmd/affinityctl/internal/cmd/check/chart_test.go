package check_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// writeChart writes files to a new chart directory. It adds a Chart.yaml if there is none.
func writeChart(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "shop")
	if files["Chart.yaml"] == "" {
		files["Chart.yaml"] = "apiVersion: v2\nname: shop\nversion: 0.1.0\n"
	}
	for name, text := range files {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func checkChart(t testing.TB, dir string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	return clitest.Invoke(t, "", append([]string{"check", "--chart", dir, "-n", "shop", "--classes", "testdata/classes.yaml"}, args...)...)
}

// twoDeployments is one template with two Deployments. The second does not apply the class.
const twoDeployments = `{{- /* both come of one range */}}
{{- range $name := list "good" "bad" }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels:
    {{- include "shop.labels" $ | nindent 4 }}
spec:
  template:
    spec:
      {{- if eq $name "good" }}
      nodeSelector: {{- toYaml $.Values._scheduling.nodeSelector | nindent 8 }}
      {{- end }}
      containers:
        - name: main
          image: a
{{- end }}
`

const labels = `{{- define "shop.labels" -}}
app: shop
release: {{ .Release.Name }}
{{- end }}
`

func job(name, hook string) string {
	return fmt.Sprintf("apiVersion: batch/v1\nkind: Job\nmetadata:\n  name: %s\n  annotations: {helm.sh/hook: %s}\nspec: {template: {spec: {containers: []}}}\n", name, hook)
}

type tracedResult struct {
	Name, File, Verdict string
	Line, End           int
	FixHint             string
}

func tracedResults(t *testing.T, dir, out string) []tracedResult {
	t.Helper()
	var report struct {
		Results []struct {
			Object  struct{ Name string }
			Verdict string
			FixHint string `json:"mend"`
			Source  struct {
				File    string
				Line    int
				EndLine int
			}
		}
	}
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	var all []tracedResult
	for _, r := range report.Results {
		file, err := filepath.Rel(dir, r.Source.File)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, tracedResult{r.Object.Name, filepath.ToSlash(file), r.Verdict, r.Source.Line, r.Source.EndLine, r.FixHint})
	}
	return all
}

const include = `make cozy-lib a dependency of the chart; then, in spec.template.spec, {{- include "cozy-lib.scheduling.podSpec" $ | nindent %d }}`

const inject = "label namespace shop affinity.cozystack.io/inject=true (check it with --inject)"

func TestChart_ResultsPointToTemplates(t *testing.T) {
	t.Parallel()
	dir := writeChart(t, map[string]string{
		"templates/pair.yaml":                twoDeployments,
		"templates/_labels.tpl":              labels,
		"templates/NOTES.txt":                "Thanks: {{ .Release.Name }}",
		"templates/hook.yaml":                "# a hook\n\n" + job("migrate", "pre-upgrade"),
		"charts/cache/Chart.yaml":            "apiVersion: v2\nname: cache\nversion: 0.1.0\n",
		"charts/cache/templates/deploy.yaml": job("sub", "post-install"),
		"crds/a.yaml":                        "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nmetadata: {name: a}\nspec: {containers: []}\n",
		"templates/random.yaml":              "{{- range until (randNumeric 1 | int) }}{{- end }}\n" + job("random", "test"),
	})
	code, out, errs := checkChart(t, dir, "--class", "dc1", "-o", "json")
	if code != 1 || errs != "" {
		t.Fatalf("exit code %d, %s", code, errs)
	}
	want := []tracedResult{
		{"sub", "charts/cache/templates/deploy.yaml", "Denied", 6, 6, "a subchart does not receive the class: " + inject + ", or pass the class in the subchart's values"},
		{"migrate", "templates/hook.yaml", "Denied", 8, 8, fmt.Sprintf(include, 24)},
		{"good", "templates/pair.yaml", "Allowed", 4, 18, ""},
		{"bad", "templates/pair.yaml", "Denied", 16, 18, `make cozy-lib a dependency of the chart; then, in spec.template.spec, in place of nodeSelector, affinity and tolerations, ` +
			`{{- include "cozy-lib.scheduling.merge" (list $ $.Values.placement) | nindent 6 }}, and move the chart's own settings to the placement value, or they are lost; ` +
			"or keep the templates and " + inject},
		{"random", "templates/random.yaml", "Denied", 7, 7, fmt.Sprintf(include, 24)},
	}
	if diff := cmp.Diff(want, tracedResults(t, dir, out)); diff != "" {
		t.Errorf("wanted (-), got (+):\n%s", diff)
	}
}

// ownSelector is a Deployment that takes an optional nodeSelector from the chart's values.
const ownSelector = `apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  template:
    spec:
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - {name: main, image: a}
%s`

// Without the tolerations, the resource would pass the check, and its Pods would stay Pending in a tainted class.
func TestChart_FixHintForAnOperatorIncludesTolerations(t *testing.T) {
	t.Parallel()
	include := func(path, helper string, indent int) string {
		return fmt.Sprintf(`in %s, {{- include "cozy-lib.scheduling.%s" $ | nindent %d }}`, path, helper, indent)
	}
	for _, tt := range []struct{ apiVersion, kind, spec, nodes, tolerations string }{
		{"postgresql.cnpg.io/v1", "Cluster", "instances: 2", include("spec.affinity", "nodeSelector", 4), include("spec.affinity", "tolerations", 4)},
		{"kafka.strimzi.io/v1beta2", "KafkaConnect", "replicas: 2",
			include("spec.template.pod.affinity", "nodeAffinity", 8), include("spec.template.pod", "tolerations", 6)},
		{"psmdb.percona.com/v1", "PerconaServerMongoDB", "replsets:\n    - name: rs0",
			include("spec.replsets[0].affinity.advanced", "nodeAffinity", 10), include("spec.replsets[0]", "tolerations", 6)},
	} {
		resource := fmt.Sprintf("apiVersion: %s\nkind: %s\nmetadata: {name: db}\nspec:\n  %s\n", tt.apiVersion, tt.kind, tt.spec)
		dir := writeChart(t, map[string]string{"templates/db.yaml": resource})
		_, out, _ := checkChart(t, dir, "--class", "dc1", "-o", "json")
		if hint := tracedResults(t, dir, out)[0].FixHint; !strings.Contains(hint, tt.nodes) || !strings.Contains(hint, tt.tolerations) {
			t.Errorf("%s: got %s\nwant %s and %s", tt.kind, hint, tt.nodes, tt.tolerations)
		}
	}
}

func TestChart_FixHintForOwnSelector(t *testing.T) {
	t.Parallel()
	const toPods = "set affinity.cozystack.io/delivery: pod on the HelmRelease (check it with --delivery pod)" // --delivery implies Flux
	dir := writeChart(t, map[string]string{"values.yaml": "nodeSelector: {}\n", "templates/a.yaml": fmt.Sprintf(ownSelector, "")})
	deliver := "affinityctl deliver --chart " + dir
	for _, tt := range []struct{ name, delivery, has, hasNot string }{
		{"suggests merging or another delivery", "scheduling", `"cozy-lib.scheduling.merge" (list $ (dict "nodeSelector" $.Values.nodeSelector)) | nindent 6`, "scheduling.podSpec"},
		{"does not suggest cozy-lib without a delivery", "none", deliver, "cozy-lib"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := checkChart(t, dir, "--class", "dc1", "--delivery", tt.delivery, "-o", "json")
			hint := tracedResults(t, dir, out)[0].FixHint
			if code != 1 || !strings.Contains(hint, tt.has) || !strings.Contains(hint, toPods) || strings.Contains(hint, tt.hasNot) {
				t.Errorf("exit code %d, %s: %s", code, errs, hint)
			}
		})
	}
}

// The author of a pull request chooses the names of its directories.
func TestChart_FixQuotesDirectory(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "a $(b)")
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(smallCharts, "closed"))); err != nil {
		t.Fatal(err)
	}

	want := "affinityctl deliver --chart '" + dir + "'"
	for _, delivery := range []string{"scheduling", "none"} { // the schema rejects the class, or the chart does not get it
		_, out, errs := checkChart(t, dir, "--class", "dc1", "--delivery", delivery, "-o", "json")
		if strings.Contains(out, "--chart "+dir) || !strings.Contains(out, want) {
			t.Errorf("--delivery %s: want only %s in:\n%s%s", delivery, want, out, errs)
		}
	}
}

func TestChart_FirstFixNeedsNoLibrary(t *testing.T) {
	t.Parallel()
	dir := writeChart(t, map[string]string{"values.yaml": "nodeSelector: {}\n", "templates/a.yaml": fmt.Sprintf(ownSelector, "")})
	code, out, errs := checkChart(t, dir, "--class", "dc1")
	text := strings.Join(strings.Fields(out), " ")
	if code != 1 || strings.Contains(text, "cozy-lib") || !strings.Contains(text, "(check it with --inject), or set the class's selector in spec.template.spec.nodeSelector") {
		t.Errorf("exit code %d, %s: %s", code, errs, out)
	}
}

func TestChart_DuplicateField(t *testing.T) {
	t.Parallel()
	own := "      nodeSelector: {topology.kubernetes.io/zone: dc1}\n"
	dir := writeChart(t, map[string]string{"values.yaml": "nodeSelector: {a: b}\n", "templates/a.yaml": fmt.Sprintf(ownSelector, own)})
	code, _, out := checkChartJSON(t, dir)
	if code != 1 || !strings.Contains(out, "spec.template.spec.nodeSelector is duplicated") || decodeReport(t, out).Summary.Unknown != 1 {
		t.Errorf("exit code %d: %s", code, out)
	}
}

func TestChart_TemplateContext(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	see := func(what string) map[string]string {
		return map[string]string{
			"values.yaml": "_scheduling: {affinityClass: own, extra: own}\naffinityClass: fast\n",
			"templates/a.yaml": `apiVersion: v1
kind: Pod
metadata: {name: "` + what + `"}
spec: {nodeSelector: {topology.kubernetes.io/zone: dc1}}
`,
		}
	}
	tests := []struct {
		name, template string
		args           []string
		want           string
	}{
		{"the class", "{{ .Values._scheduling.affinityClass }}", []string{"--class", "dc1"}, "dc1"},
		{"the class that the release's values name", "{{ .Values._scheduling.affinityClass }}", []string{"--set", "affinityClass=dc1"}, "dc1"},
		{"the class in place of what a user wrote", "{{ .Values._scheduling.affinityClass }}", []string{"--class", "dc1", "--set", "_scheduling.affinityClass=mine"}, "dc1"},
		{"every key always", "{{ .Values._scheduling.tolerations | toJson | b64enc }}", []string{"--class", "dc1"}, "W10="},
		{"the contract as an affinity", "{{ (first .Values._scheduling.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms | toJson | contains `dc1`) }}", []string{"--class", "dc1"}, "true"},
		{"its name for a release", "{{ .Release.Name }}", []string{"--class", "dc1"}, "shop"},
		{"the release's name", "{{ .Release.Name }}-{{ .Release.IsInstall }}", []string{"--class", "dc1", "--release-name", "web"}, "web-true"},
		{"the namespace", "{{ .Release.Namespace }}", []string{"--class", "dc1"}, "shop"},
		{"no cluster", "n{{ len (lookup `v1` `Secret` `` ``) }}", []string{"--class", "dc1", "--lookup", os.DevNull}, "n0"},
		{"a further API", "{{ .Capabilities.APIVersions.Has `a.org/v1` }}", []string{"--class", "dc1", "--api-versions", "a.org/v1"}, "true"},
		{"a Kubernetes version", "{{ .Capabilities.KubeVersion.Minor }}", []string{"--class", "dc1", "--kube-version", "1.29.3"}, "29"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			dir := writeChart(t, see(tt.template))
			code, out, errs := checkChart(t, dir, append(tt.args, "-o", "json")...)
			if code != 0 {
				t.Fatalf("exit code %d, %s%s", code, out, errs)
			}
			if got := tracedResults(t, dir, out)[0].Name; got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestChart_ValuesPrecedence(t *testing.T) {
	t.Parallel()
	dir := writeChart(t, map[string]string{"templates/a.yaml": "apiVersion: v1\nkind: Pod\nmetadata: {name: {{ .Values.a }}-{{ .Values.b }}-{{ .Values.c }}}\nspec: {nodeSelector: {topology.kubernetes.io/zone: dc1}}\n",
		"values.yaml": "{a: chart, b: chart, c: chart}\n", "one.yaml": "{b: one, c: one}\n", "two.yaml": "c: two\n"})
	_, out, errs := checkChart(t, dir, "--class", "dc1", "--values", dir+"/one.yaml", "--values", dir+"/two.yaml", "--set", "a=set", "-o", "json")
	if got := tracedResults(t, dir, out); len(got) != 1 || got[0].Name != "set-one-two" {
		t.Errorf("got %v, %s", got, errs)
	}
}

func TestChart_InvalidInput(t *testing.T) {
	t.Parallel()
	good := "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n"
	tests := []struct {
		name   string
		files  map[string]string
		args   []string
		stderr string // a substring; DIR stands for the chart's directory
	}{
		{"no class", map[string]string{"templates/a.yaml": good}, nil, "specify the class of the release with --class"},
		{"an unknown class", map[string]string{"templates/a.yaml": good}, []string{"--class", "dc9"}, `AffinityClass "dc9": `},
		{"two classes", map[string]string{"templates/a.yaml": good}, []string{"--class", "dc1", "--set", "affinityClass=fast"}, "--class dc1 conflicts with affinityClass fast"},
		{"a class that is no string", map[string]string{"templates/a.yaml": good}, []string{"--set", "affinityClass=1"}, "affinityClass value 1 is not a string"},
		{"a template that does not parse", map[string]string{"templates/a.yaml": good + "\n{{ if }}\n"}, []string{"--class", "dc1"}, "DIR/templates/a.yaml:5"},
		{"a template that fails", map[string]string{"templates/a.yaml": good + "a: {{ required \"say b\" .Values.b }}\n"}, []string{"--class", "dc1"}, "DIR/templates/a.yaml:4"},
		{"a subchart's template that fails", map[string]string{"charts/x/Chart.yaml": "apiVersion: v2\nname: x\nversion: 0.1.0\n", "charts/x/templates/a.yaml": "\n{{ fail \"no\" }}\n"}, []string{"--class", "dc1"}, "DIR/charts/x/templates/a.yaml:2"},
		{"YAML that does not parse", map[string]string{"templates/a.yaml": "{{- if true }}\n{{- end }}\n" + good + "---\na: b\n  c: d\n"}, []string{"--class", "dc1"}, "DIR/templates/a.yaml: document 2, line 8: "},
		{"an object without a kind", map[string]string{"templates/a.yaml": "\n\n{{ include \"x\" . }}\n", "templates/_x.tpl": `{{ define "x" }}a: b{{ end }}`}, []string{"--class", "dc1"}, "DIR/templates/a.yaml: document 1, line 3: the object has no apiVersion"},
		{"a field of another type", map[string]string{"templates/a.yaml": "{{- if true }}\n{{- end }}\napiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: {nodeSelector: []}\n"}, []string{"--class", "dc1"}, "DIR/templates/a.yaml: document 1, line "},
		{"values against the schema", map[string]string{"templates/a.yaml": good, "values.schema.json": `{"properties":{"a":{"type":"string"}}}`}, []string{"--class", "dc1", "--set", "a=1"}, "DIR"},
		{"a missing dependency", map[string]string{"Chart.yaml": "apiVersion: v2\nname: shop\nversion: 0.1.0\ndependencies: [{name: x, version: 0.1.0}]\n"}, []string{"--class", "dc1"}, "dependency x is not in charts/"},
		{"no chart", map[string]string{"Chart.yaml": "a: [\n"}, []string{"--class", "dc1"}, "load chart DIR"},
		{"values that do not parse", map[string]string{"templates/a.yaml": good, "v.yaml": "a: [\n"}, []string{"--class", "dc1", "--values", "DIR/v.yaml"}, "DIR/v.yaml: "},
		{"a delivery that is a file of values", map[string]string{"templates/a.yaml": good, "values.yaml": "nodeSelector: {}\n"}, []string{"--class", "dc1", "--delivery", "DIR/values.yaml"}, "--delivery DIR/values.yaml: the file has none of the annotations"},
		{"another Kubernetes", map[string]string{"Chart.yaml": "apiVersion: v2\nname: shop\nversion: 0.1.0\nkubeVersion: \">=1.30\"\n"}, []string{"--class", "dc1", "--kube-version", "1.29.0"}, "requires Kubernetes >=1.30"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			dir := writeChart(t, tt.files)
			for i := range tt.args {
				tt.args[i] = strings.ReplaceAll(tt.args[i], "DIR", dir)
			}
			code, out, errs := checkChart(t, dir, tt.args...)
			if want := strings.ReplaceAll(tt.stderr, "DIR", dir); code != 2 || out != "" || !strings.Contains(errs, want) {
				t.Errorf("exit code %d\n%s%s\nwant %s", code, out, errs, want)
			}
			if strings.Count(errs, "\n") != 1 && !strings.Contains(tt.name, "schema") {
				t.Errorf("more than one line: %s", errs)
			}
		})
	}
}

func TestCheck_ChartFlagsRequireChart(t *testing.T) {
	t.Parallel()
	code, _, errs := clitest.Invoke(t, goodPod, "check", "-f", "-", "--set", "a=b")
	if code != 2 || !strings.Contains(errs, "--set requires --chart") {
		t.Errorf("exit code %d, %s", code, errs)
	}
}

func TestChart_Examples(t *testing.T) {
	t.Parallel()
	charts, err := filepath.Glob("../../charts/examples/*")
	if err != nil || len(charts) < 5 {
		t.Fatal(charts, err)
	}
	for _, dir := range charts {
		for _, class := range []string{"dc1", "fast"} {
			code, out, errs := checkChart(t, dir, "--class", class)
			if forgets := strings.HasSuffix(dir, "forgetful"); (code == 1) != forgets || code > 1 {
				t.Errorf("%s in %s: exit code %d\n%s%s", dir, class, code, out, errs)
			}
		}
	}
}

const smallCharts = "../../test/integration/delivery/charts/testdata"

// resultLines returns the verdict, reason and object of each result in a JSON report.
func resultLines(t *testing.T, out string) []string {
	t.Helper()
	var report struct {
		Results []struct {
			Verdict, Reason string
			Object          struct{ Kind, Name string }
		}
	}
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	var lines []string
	for _, r := range report.Results {
		lines = append(lines, strings.Join([]string{r.Verdict, r.Reason, r.Object.Kind, r.Object.Name}, " "))
	}
	return lines
}

func TestChart_Variants(t *testing.T) {
	t.Parallel()
	const kept, broken = "Allowed ContractKept ", "Denied ContractBroken "
	feature := filepath.Join(t.TempDir(), "feature.yaml")
	if err := os.WriteFile(feature, []byte("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: feature, namespace: shop}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name, chart string
		args        []string
		want        []string
	}{
		{"a closed values schema", "closed", nil, []string{"Denied SchemaClosed HelmRelease closed"}},
		{"delivery through values", "closed", []string{"--delivery", "values"}, []string{kept + "Deployment closed"}},
		{"a post renderer", "closed", []string{"--delivery", "postRenderer"}, []string{"Allowed ClassDerived HelmRelease closed", kept + "Deployment closed"}},
		{"nothing", "closed", []string{"--delivery", "none"}, []string{broken + "Deployment closed"}},
		{"a schema that is closed below", "closed-below", nil, []string{"Denied SchemaClosed HelmRelease closed-below"}},
		{"nested values paths", "closed-below", []string{"--delivery", "values"}, []string{kept + "Deployment closed-below"}},
		{"several values paths", "places", []string{"--delivery", "values"}, []string{kept + "Deployment places-web", kept + "Deployment places-worker"}},
		{"a subchart by global values", "global", []string{"--delivery", "values"}, []string{kept + "Deployment global-part", kept + "Deployment global"}},
		{"a hook", "hook", []string{"--delivery", "values"}, []string{kept + "Job hook-prepare"}},
		{"a hook that ignores the class", "hook", nil, []string{broken + "Job hook-prepare"}},
		{"a release two deep", "nested", nil, []string{"Allowed ClassDerived HelmRelease nested-middle", "Allowed ClassDerived HelmRelease nested-middle-leaf", broken + "Deployment nested-middle-leaf"}},
		{"a cycle of releases", "nested", []string{"--set", "cycle=true"}, []string{"Allowed ClassDerived HelmRelease nested-middle",
			"Unknown NotChecked HelmRelease nested-middle-again", "Allowed ClassDerived HelmRelease nested-middle-leaf", broken + "Deployment nested-middle-leaf"}},
		{"a lookup without a source", "lookup", nil, []string{"Unknown NotChecked ConfigMap feature"}},
		{"a lookup that finds the object", "lookup", []string{"--lookup", feature}, []string{broken + "Pod lookup"}},
		{"a lookup that finds nothing", "lookup", []string{"--lookup", os.DevNull}, nil},
		{"an operator resource without constraints", "operator", nil, []string{broken + "Tenant operator"}},
		{"a StatefulSet with volumes", "stateful", []string{"--delivery", "values"}, []string{kept + "StatefulSet stateful"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := checkChart(t, filepath.Join(smallCharts, tt.chart), append(tt.args, "--class", "dc1", "-o", "json")...)
			if diff := cmp.Diff(tt.want, resultLines(t, out)); diff != "" {
				t.Errorf("exit code %d, %s (-want +got):\n%s\n%s", code, errs, diff, out)
			}
			if good := !strings.Contains(strings.Join(tt.want, " "), "Denied") && !strings.Contains(strings.Join(tt.want, " "), "Unknown"); (code == 0) != good {
				t.Errorf("exit code %d", code)
			}
		})
	}
}

// Flux patches have no path field. Kustomize would fetch the URL, which could leak objects that the
// chart looked up.
func TestChart_PostRendererFetchesNothing(t *testing.T) {
	t.Parallel()
	elsewhere := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("%s is fetched", r.URL) }))
	defer elsewhere.Close()
	part := writeChart(t, map[string]string{"templates/pod.yaml": podTemplate("other", "dc1")})
	dir := writeChart(t, map[string]string{"templates/part.yaml": `{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: part},
  spec: {chartRef: {name: part}, postRenderers: [{kustomize: {patches: [{path: "` + elsewhere.URL + `/the-secret"}]}}]}}`})
	if code, out, errs := checkChart(t, dir, "--class", "dc1", "--charts", "part="+filepath.Clean(part)); code != 1 {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}

func TestChart_PostRendererChangesNamespace(t *testing.T) {
	t.Parallel()
	part := writeChart(t, map[string]string{"templates/pod.yaml": podTemplate("other", "dc1")})
	dir := writeChart(t, map[string]string{"templates/part.yaml": `{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: part},
  spec: {chartRef: {name: part}, postRenderers: [{kustomize: {patches: [{target: {kind: Pod}, patch: '- {op: add, path: /metadata/namespace, value: tenant-acme}'}]}}]}}`})
	if code, out, errs := checkChart(t, dir, "--class", "dc1", "--charts", "part="+filepath.Clean(part), "-o", "json"); !strings.Contains(out, `"namespace": "tenant-acme"`) {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}
