package check_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"helm.sh/helm/v4/pkg/chart/common"
	helmchart "helm.sh/helm/v4/pkg/chart/v2"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
)

// releaseTemplate returns a template with a HelmRelease that deploys another chart.
func releaseTemplate(chart, version string) string {
	return `apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: part}
spec: {interval: 5m, chart: {spec: {chart: ` + chart + `, version: "` + version + `", sourceRef: {kind: HelmRepository, name: r}}}}
`
}

const (
	partDeployed = "Allowed ClassDerived HelmRelease part"
	partUnknown  = "Unknown NotChecked HelmRelease part"
)

// podTemplate returns a template with a Pod that selects a zone.
func podTemplate(name, zone string) string {
	return "apiVersion: v1\nkind: Pod\nmetadata: {name: " + name + "}\nspec: {nodeSelector: {topology.kubernetes.io/zone: " + zone + "}}\n"
}

// writePackages writes versions of the chart "part" to a directory. Each has one Pod, named after
// the version.
func writePackages(t *testing.T, versions ...string) string {
	t.Helper()
	dir := t.TempDir()
	for _, version := range versions {
		c := &helmchart.Chart{
			Metadata:  &helmchart.Metadata{APIVersion: "v2", Name: "part", Version: version},
			Templates: []*common.File{{Name: "templates/pod.yaml", Data: []byte(podTemplate("v"+version, "dc1"))}},
		}
		if _, err := chartutil.Save(c, dir); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func checkChartJSON(t *testing.T, dir string, args ...string) (int, []string, string) {
	t.Helper()
	code, out, errs := checkChart(t, dir, append(args, "--class", "dc1", "-o", "json")...)
	if errs != "" {
		t.Fatalf("exit code %d: %s%s", code, out, errs)
	}
	return code, resultLines(t, out), out
}

func TestChart_FindsChildChart(t *testing.T) {
	t.Parallel()
	all := writePackages(t, "1.2.0", "1.10.0", "2.0.0")
	beside := filepath.Dir(writeChart(t, map[string]string{"templates/pod.yaml": podTemplate("other", "dc1")}))
	if err := os.Rename(filepath.Join(beside, "shop"), filepath.Join(beside, "part")); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name, version string
		args          []string
		code          int
		want          []string
	}{
		{"not available", "", nil, 1, []string{partUnknown}},
		{"as a folder", "", []string{"--charts", beside}, 0, []string{partDeployed, "Allowed ContractKept Pod other"}},
		{"under another name", "", []string{"--charts", "part=" + filepath.Join(beside, "part")}, 0, []string{partDeployed, "Allowed ContractKept Pod other"}},
		{"the newest package", "", []string{"--charts", all}, 0, []string{partDeployed, "Allowed ContractKept Pod v2.0.0"}},
		{"the newest package of a range", "1.x", []string{"--charts", all}, 0, []string{partDeployed, "Allowed ContractKept Pod v1.10.0"}},
		{"no package of the range", ">=3", []string{"--charts", all}, 1, []string{partUnknown}},
		{"the first folder that has it", "", []string{"--charts", beside, "--charts", all}, 0, []string{partDeployed, "Allowed ContractKept Pod other"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := writeChart(t, map[string]string{"templates/part.yaml": releaseTemplate("part", tt.version)})
			code, got, out := checkChartJSON(t, dir, tt.args...)
			if diff := cmp.Diff(tt.want, got); diff != "" || code != tt.code {
				t.Errorf("exit code %d (-want +got):\n%s\n%s", code, diff, out)
			}
		})
	}
}

func TestChart_ChartsFlagOverridesSibling(t *testing.T) {
	t.Parallel()
	dir := writeChart(t, map[string]string{"templates/part.yaml": releaseTemplate("part", "")})
	wrong := filepath.Join(filepath.Dir(dir), "part")
	if err := os.MkdirAll(wrong, 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(wrong, "Chart.yaml"), []byte("apiVersion: v2\nname: part\nversion: 0.1.0\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, got, out := checkChartJSON(t, dir, "--charts", writePackages(t, "1.0.0")); !strings.Contains(strings.Join(got, "\n"), "Pod v1.0.0") {
		t.Errorf("got %s\n%s", got, out)
	}
}

// A child chart that cannot be rendered does not hide the other results.
func TestChart_BrokenChildIsUnknown(t *testing.T) {
	t.Parallel()
	for what, part := range map[string]map[string]string{
		"which value":            {"templates/a.yaml": "{{ fail \"which value\" }}"},
		"name: part: a: b":       {"Chart.yaml": "apiVersion: v2\nname: part: a: b\n"},
		"dependency x is not in": {"Chart.yaml": "apiVersion: v2\nname: part\nversion: 0.1.0\ndependencies: [{name: x, version: 0.1.0}]\n"},
		"has no apiVersion":      {"templates/a.yaml": "a: b\n"},
		"ConfigMap shop/absent":  {"templates/a.yaml": `{{ (lookup "v1" "ConfigMap" "shop" "absent").data.key }}`},
	} {
		t.Run(what, func(t *testing.T) {
			charts := writeChart(t, part)
			if err := os.Rename(charts, filepath.Join(filepath.Dir(charts), "part")); err != nil {
				t.Fatal(err)
			}
			dir := writeChart(t, map[string]string{"templates/part.yaml": releaseTemplate("part", ""), "templates/pod.yaml": podTemplate("own", "dc1")})
			code, got, out := checkChartJSON(t, dir, "--charts", filepath.Dir(charts))
			all := strings.Join(got, "\n")
			if code != 1 || !strings.Contains(all, partUnknown) || !strings.Contains(all, "Allowed ContractKept Pod own") || !strings.Contains(out, what) && what != "name: part: a: b" {
				t.Errorf("exit code %d: %s\n%s", code, all, out)
			}
		})
	}
}

func TestChart_RenderErrorMentionsLookup(t *testing.T) {
	t.Parallel()
	dir := writeChart(t, map[string]string{"templates/a.yaml": `{{ (lookup "v1" "ConfigMap" "shop" "settings").data.key }}`})
	code, _, errs := checkChart(t, dir, "--class", "dc1")
	if code != 2 || !strings.Contains(errs, "templates/a.yaml:1") || !strings.Contains(errs, "lookups that had no data source (ConfigMap shop/settings)") {
		t.Errorf("exit code %d: %s", code, errs)
	}
}

const cache = "apiVersion: apps.cozystack.io/v1alpha1\nkind: Cache\nmetadata: {name: web}\nspec: {size: 3}\n"

const cacheDefinition = `apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata: {name: part}
spec:
  application: {kind: Cache, plural: caches, singular: cache}
  release: {prefix: cache-, chartRef: {kind: HelmChart, name: source-of-caches, namespace: public}}
`

func TestChart_ApplicationBecomesRelease(t *testing.T) {
	t.Parallel()
	definition := filepath.Join(t.TempDir(), "definition.yaml")
	if err := os.WriteFile(definition, []byte(cacheDefinition), 0o600); err != nil {
		t.Fatal(err)
	}
	const unknown, broken = "Unknown NotChecked Cache web", "Denied ClassNotFound Cache web"
	for _, tt := range []struct {
		name, spec string
		args       []string
		want       []string
	}{
		{"without its definition", "size: 3", nil, []string{unknown}},
		{"without its chart", "size: 3", []string{"-f", definition}, []string{"NotGoverned NoClass Cache web", "Unknown NotChecked HelmRelease cache-web"}},
		{"with both", "affinityClass: dc1", []string{"-f", definition, "--charts", writePackages(t, "1.0.0")},
			[]string{"Allowed ClassPermitted Cache web", "Allowed ClassDerived HelmRelease cache-web", "Allowed ContractKept Pod v1.0.0"}},
		{"in an unknown class", "affinityClass: dc9", nil, []string{broken}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := writeChart(t, map[string]string{"templates/a.yaml": strings.Replace(cache, "size: 3", tt.spec, 1)})
			_, got, out := checkChartJSON(t, dir, tt.args...)
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s\n%s", diff, out)
			}
		})
	}
}

// The output of deliver is valid input for check --delivery.
func TestDeliver_SuggestionPassesCheck(t *testing.T) {
	t.Parallel()
	for chart, form := range map[string]string{"closed": "values", "closed-below": "values", "places": "values", "global": "values", "forgetful": "postRenderer"} {
		t.Run(chart, func(t *testing.T) {
			dir := filepath.Join(smallCharts, chart)
			code, out, errs := clitest.Invoke(t, "", "deliver", "--chart", dir)
			if code != 0 || !strings.Contains(out, "affinity.cozystack.io/delivery: "+form+"\n") {
				t.Fatalf("exit code %d: %s%s", code, out, errs)
			}
			file := filepath.Join(t.TempDir(), "delivery.yaml")
			if err := os.WriteFile(file, []byte(out), 0o600); err != nil {
				t.Fatal(err)
			}
			if code, out, errs := checkChart(t, dir, "--class", "dc1", "--delivery", file); code != 0 {
				t.Errorf("exit code %d: %s%s", code, out, errs)
			}
		})
	}
	if code, _, errs := clitest.Invoke(t, "", "deliver"); code != 2 || !strings.Contains(errs, "--chart") {
		t.Errorf("without a chart: exit code %d, %s", code, errs)
	}
}

const crd = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: caches.a.org}
spec:
  group: a.org
  names: {kind: Cache, plural: caches}
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {
        nodeSelector: {type: object, additionalProperties: {type: string}}, tolerations: {type: array, items: {type: object}}}}}}}
`

func TestChart_CRDLocatesPodFields(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "crd.yaml")
	if err := os.WriteFile(file, []byte(crd), 0o600); err != nil {
		t.Fatal(err)
	}
	for zone, want := range map[string]string{"dc1": "Allowed ContractKept Cache web", "dc2": "Denied ContractBroken Cache web"} {
		dir := writeChart(t, map[string]string{"templates/a.yaml": "apiVersion: a.org/v1\nkind: Cache\nmetadata: {name: web}\nspec: {nodeSelector: {topology.kubernetes.io/zone: " + zone + "}}\n"})
		if code, got, out := checkChartJSON(t, dir); code != 1 || got[0] != "Unknown NotChecked Cache web" {
			t.Errorf("without the definition: exit code %d, %s\n%s", code, got, out)
		}
		if _, got, out := checkChartJSON(t, dir, "--crds", file); len(got) != 1 || got[0] != want {
			t.Errorf("got %s, want %s\n%s", got, want, out)
		}
	}
}

func TestCheck_MissingValuesFromIsUnknown(t *testing.T) {
	t.Parallel()
	for optional, want := range map[string]int{"true": 0, "false": exit.CodeNegative} {
		release := "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: web, namespace: shop}\nspec: {valuesFrom: [{kind: ConfigMap, name: common, optional: " + optional + "}]}\n"
		pod := "---\napiVersion: v1\nkind: Pod\nmetadata: {name: p, namespace: shop, labels: {helm.toolkit.fluxcd.io/name: web}}\nspec: {containers: [{name: c, image: i}]}\n"
		awaitsClass := fmt.Sprintf(`any(.results[]; .verdict == "Unknown" and .reason == "ClassAwaited") == %t`, want != 0)
		clitest.ExpectJSON(t, release+pod, want, awaitsClass, "check", "-f", "-")
	}
}
