package check_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/webhook/review"
)

// repoFiles maps paths to their content. "-> TARGET" is a symbolic link, and "FIFO" a named pipe.
type repoFiles map[string]string

func (f repoFiles) with(more repoFiles) repoFiles {
	all := maps.Clone(f)
	maps.Copy(all, more)
	return all
}

func (f repoFiles) write(t testing.TB) {
	t.Helper()
	for file, text := range f {
		err := os.MkdirAll(filepath.Dir(file), 0o700)
		switch target, isLink := strings.CutPrefix(text, "-> "); {
		case isLink:
			err = cmp.Or(err, os.Symlink(target, file))
		case text == "FIFO":
			err = cmp.Or(err, syscall.Mkfifo(file, 0o600))
		default:
			err = cmp.Or(err, os.WriteFile(file, []byte(text), 0o600))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// enterRepo makes a new repository the working directory.
func enterRepo(t testing.TB, files repoFiles) {
	t.Helper()
	t.Chdir(t.TempDir())
	repoFiles{
		"class.yaml": "{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {topology.kubernetes.io/zone: dc1}}}",
		"repo/.keep": "",
	}.write(t)
	t.Chdir("repo")
	files.write(t)
}

var repoArgs = []string{"check", "-R", "-f", ".", "--classes", "../class.yaml", "--class", "dc1", "--inject", "--strict"}

// checkRepo returns the output, and the sorted results apart from those of admitted releases.
func checkRepo(t *testing.T, args ...string) (results, out string) {
	t.Helper()
	_, out, errs := clitest.Invoke(t, "", slices.Concat(repoArgs, args, []string{"-o", "json"})...)
	var report check.Report
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		t.Fatalf("%v: %s", err, errs)
	}
	var lines []string
	for _, r := range report.Results {
		if r.Verdict != review.Allowed || r.Object.Kind != "HelmRelease" {
			lines = append(lines, strings.TrimPrefix(r.Object.Namespace+"/", "/")+r.Object.Name+" "+cmp.Or(string(r.Cause), string(r.Verdict)))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, ", "), out
}

// decodeReport decodes the output of -o json.
func decodeReport(t *testing.T, out string) *check.Report {
	t.Helper()
	report := &check.Report{}
	if err := json.Unmarshal([]byte(out), report); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return report
}

func fluxKustomization(name, spec string) string {
	return "---\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {name: " + name + ", namespace: flux}\n" +
		"spec: {sourceRef: {kind: GitRepository, name: flux-system}, " + spec + "}\n"
}

func fluxSource(kind, name, spec string) string {
	return "---\n{apiVersion: source.toolkit.fluxcd.io/v1, kind: " + kind + ", metadata: {name: " + name + ", namespace: flux}, spec: {" + spec + "}}\n"
}

func helmRelease(spec string) string {
	return "---\napiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: app, namespace: flux}\nspec: {" + spec + "}\n"
}

func webChart(dir, version string) repoFiles {
	return repoFiles{
		dir + "/Chart.yaml": "{apiVersion: v2, name: web, version: " + version + "}", dir + "/values.yaml": "zone: dc1",
		dir + "/templates/pod.yaml": podIn("web", "{{ .Values.zone }}"),
	}
}

func listFiles(t *testing.T) (all []string) {
	t.Helper()
	err := filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			all = append(all, fmt.Sprint(path, info.Size(), info.ModTime()))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestCheck_Repository(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("%s was fetched", r.URL) }))
	t.Cleanup(server.Close)
	const (
		fromVars   = "postBuild: {substituteFrom: [{kind: ConfigMap, name: vars}]}"
		localChart = "chart: {spec: {chart: ./web, sourceRef: {kind: GitRepository, name: flux-system}}}"
		encrypted  = "'ENC[AES256_GCM,data:AAAA,type:str]'"
	)
	vars := func(zone string) string {
		return "{apiVersion: v1, kind: ConfigMap, metadata: {name: vars, namespace: flux}, data: {ZONE: " + zone + "}}"
	}
	apps := func(spec, zone string) repoFiles {
		return repoFiles{"cluster/apps.yaml": fluxKustomization("apps", "path: ./apps, targetNamespace: shop, "+spec), "apps/pod.yaml": podIn("web", zone)}
	}
	pulled := repoFiles{"app.yaml": fluxSource("HelmRepository", "r", "url: 'https://user:hunter2@example.com/charts'") +
		helmRelease("chart: {spec: {chart: web, version: 2.x, sourceRef: {kind: HelmRepository, name: r}}}, values: {zone: dc2}")}
	set := func(name string) string {
		return "{apiVersion: argoproj.io/v1alpha1, kind: ApplicationSet, metadata: {name: " + name + "}, spec: {template: {metadata: {name: '{{n}}'}, spec: {source: {path: '{{p}}'}}}}}"
	}
	generated := "- {apiVersion: argoproj.io/v1alpha1, kind: Application, metadata: {name: %s}, spec: {destination: {namespace: %[1]s}, source: {path: web}}}\n"
	for name, tt := range map[string]struct {
		files         repoFiles
		want, message string
		// The files that the advice in message produces, the flags that it adds, and the results after that.
		advised   repoFiles
		args      []string
		wantAfter string
	}{
		"inline variable": {files: apps("postBuild: {substitute: {ZONE: dc2}}", "'${ZONE}'"), want: "shop/web Denied", message: `"kustomization": "flux/apps"`},
		"default value":   {files: apps("postBuild: {substitute: {A: b}}", "'${ZONE:=dc1}'"), want: "shop/web Allowed"},
		"no value":        {files: apps("postBuild: {substitute: {A: b}}", "'${ZONE}'"), want: "shop/web MissingVariable"},
		"missing source may override a default": {files: apps(fromVars, "'${ZONE:=dc1}'"), want: "shop/web MissingVariable", message: "with --classes",
			advised: repoFiles{"../vars.yaml": vars("dc2")}, args: []string{"--classes", "../vars.yaml"}, wantAfter: "shop/web Denied"},
		"encrypted variable": {files: apps(fromVars, "'${ZONE}'").with(repoFiles{"vars.yaml": vars(encrypted)}), want: "shop/web MissingVariable"},
		"conflict beside a variable": {files: apps("", "dc2").with(repoFiles{"cluster/apps.yaml": fluxKustomization("apps", "path: ./apps, targetNamespace: '${TEAM}'")}),
			want: "${TEAM}/web Denied"},
		"component": {files: apps("components: [../zone]", "dc1").with(repoFiles{"zone/kustomization.yaml": "kind: Component\npatches: [{path: p.yaml}]", "zone/p.yaml": podIn("web", "dc2")}),
			want: "shop/web Denied"},
		"each cluster has its own variables": {files: repoFiles{
			"clusters/a/apps.yaml": fluxKustomization("apps", "path: ./apps, targetNamespace: a, "+fromVars), "clusters/a/vars.yaml": fluxKustomization("vars", "path: ./vars/a"),
			"clusters/b/apps.yaml": fluxKustomization("apps", "path: ./apps, targetNamespace: b, "+fromVars), "clusters/b/vars.yaml": fluxKustomization("vars", "path: ./vars/b"),
			"vars/a/vars.yaml": vars("dc1"), "vars/b/vars.yaml": vars("dc2"), "apps/pod.yaml": podIn("web", "'${ZONE}'"),
		}, want: "a/web Allowed, b/web Denied"},
		"cluster that deploys itself": {files: repoFiles{
			"cluster/kustomization.yaml": "resources: [all.yaml]", "apps/prod/pod.yaml": podIn("web", "dc2"),
			"cluster/all.yaml": fluxKustomization("root", "path: ./cluster, postBuild: {substitute: {ENV: prod}}") + fluxKustomization("apps", "path: './apps/${ENV}', targetNamespace: shop"),
		}, want: "shop/web Denied"},
		"parent patches its child": {files: repoFiles{
			"root.yaml":   fluxKustomization("root", `path: ./a, patches: [{target: {name: apps}, patch: '[{"op": "add", "path": "/spec/targetNamespace", "value": "shop"}]'}]`),
			"a/apps.yaml": fluxKustomization("apps", "path: ./apps"), "apps/pod.yaml": podIn("web", "dc1"),
		}, want: "shop/web Allowed"},
		"unknown field": {files: apps("transformers: [a]", "dc1"), want: "flux/apps UnsupportedField, shop/web Allowed", message: "unknown field spec.transformers"},
		"unsupported field": {files: webChart("web", "1.0.0").with(repoFiles{"app.yaml": helmRelease(localChart + ", upgrade: {preserveValues: true}")}),
			want: "flux/app UnsupportedField, flux/web Allowed", message: "spec.upgrade.preserveValues is not supported"},
		"chart in the repository": {files: webChart("web", "1.0.0").with(repoFiles{"app.yaml": helmRelease(localChart + ", values: {zone: dc2}")}), want: "flux/web Denied"},
		"chart consumes a variable": {files: webChart("web", "1.0.0").with(repoFiles{
			"root.yaml": fluxKustomization("apps", "path: ./apps, "+fromVars), "apps/app.yaml": helmRelease(localChart + ", values: {enabled: '${ON}'}"),
		}), want: "flux/app MissingVariable, flux/web Allowed"},
		"remote values schema": {files: webChart("web", "1.0.0").with(repoFiles{"app.yaml": helmRelease(localChart), "web/values.schema.json": `{"$ref": "` + server.URL + `/a.json"}`}),
			want: "flux/web Allowed", message: "not validated"},
		"values schema in another file": {files: webChart("web", "1.0.0").with(repoFiles{"app.yaml": helmRelease(localChart), "web/values.schema.json": `{"$ref": "other.json"}`}),
			want: "flux/web Allowed", message: "not validated"},
		"missing chart": {files: pulled, want: "flux/app MissingChart", message: "helm pull web --repo https://example.com/charts --version 2.x -d .charts",
			advised: webChart(".charts/web", "2.1.0"), args: []string{"--charts", ".charts"}, wantAfter: "flux/web Denied"},
		"dependency of another version": {files: webChart("lib/web", "1.0.0").with(repoFiles{
			"all/Chart.yaml": "{apiVersion: v2, name: all, version: 1.0.0, dependencies: [{name: web, version: 2.0.0, repository: 'file://../lib/web'}]}",
		}), want: "all RenderFailed", message: "its copy has version 1.0.0"},
		"another repository": {files: repoFiles{
			"root.yaml": fluxSource("GitRepository", "flux-system", "url: 'https://example.com/a/mine'") + fluxKustomization("own", "path: ./apps, targetNamespace: own") +
				fluxSource("GitRepository", "other", "url: 'https://example.com/a/other', ref: {tag: v1}") + strings.Replace(fluxKustomization("other", "path: ./apps"), "flux-system", "other", 1),
			"apps/pod.yaml": podIn("web", "dc1"),
		}, want: "flux/other RemoteSource, own/web Allowed", message: "git clone --depth=1 --branch=v1 -- https://example.com/a/other .charts/a+other@v1",
			advised: repoFiles{".charts/a+other@v1/apps/pod.yaml": podIn("web", "dc2")}, args: []string{"--charts", ".charts"}, wantAfter: "default/web Denied, own/web Allowed"},
		"remote base": {files: apps("", "dc1").with(repoFiles{"apps/kustomization.yaml": "namePrefix: a-\nresources: [pod.yaml, '" + server.URL + "/b.yaml']"}),
			want: "flux/apps ToolNotRun, shop/a-web Allowed", message: "-o .charts/kustomize+apps@DIGEST.yaml -- apps",
			advised: repoFiles{".charts/kustomize+apps@DIGEST.yaml": podIn("a-web", "dc1") + "---\n" + podIn("a-b", "dc2")}, args: []string{"--charts", ".charts"},
			wantAfter: "shop/a-b Denied, shop/a-web Allowed"},
		"helmCharts in a base": {files: repoFiles{"base/kustomization.yaml": "helmCharts: [{name: web}]", "prod/kustomization.yaml": "namespace: shop\nresources: [../base]"},
			want: "prod ToolNotRun", message: "--enable-helm -o .charts/kustomize+base@DIGEST.yaml -- base",
			advised: repoFiles{".charts/kustomize+base@DIGEST.yaml": podIn("web", "dc1")}, args: []string{"--charts", ".charts"}, wantAfter: "shop/web Allowed"},
		"the output of one set does not clear another": {files: repoFiles{"a.yaml": set("a"), "b.yaml": set("b"), "web/pod.yaml": podIn("web", "dc1")},
			want: "default/a ToolNotRun, default/b ToolNotRun, default/web Allowed", message: "argocd appset generate -o yaml -- a.yaml",
			advised: repoFiles{".charts/appset+a.yaml": fmt.Sprintf(generated, "x") + fmt.Sprintf(generated, "z")}, args: []string{"-f", ".charts/appset+a.yaml"},
			wantAfter: "default/b ToolNotRun, x/web Allowed, z/web Allowed"},
		"source with two tools": {files: webChart("web", "1.0.0").with(repoFiles{
			"app.yaml": argoApplication("app", "source: {path: web, helm: {releaseName: a}, directory: {recurse: true}}"),
		}), want: "default/app InvalidInput", message: "directory and helm"},
		"bad files": {files: webChart("broken", "1.0.0").with(repoFiles{
			"broken/templates/a.yaml": "{{ fail `no` }}", "a.yaml": "apiVersion: v1\nkind: [", "pod.yaml": podIn("web", "dc2"),
			"ns.yaml": "{apiVersion: v1, kind: Namespace, metadata: {name: ns, lables: {}}}",
		}), want: "a.yaml InvalidInput, broken RenderFailed, default/web Denied, ns InvalidInput"},
		"links": {files: repoFiles{"../pipe": "FIFO", "../out.yaml": podIn("hunter2", "dc1"), "a.yaml": "-> ../pipe", "b.yaml": "-> ../out.yaml", "c.yaml": "FIFO",
			"d.yaml": "-> pod.txt", "pod.txt": podIn("web", "dc1")}, want: "a.yaml InvalidInput, b.yaml InvalidInput, c.yaml InvalidInput, default/web Allowed"},
		"FIFO in a source": {files: apps("", "dc1").with(repoFiles{"apps/pipe.yaml": "FIFO"}), want: "apps/pipe.yaml InvalidInput, default/web Allowed, flux/apps InvalidInput"},
		"other spellings": {files: repoFiles{"a.yaml": "{apiVersion: a.org/v1, kind: A, metadata: {name: a}, spec: {node_selector: {a: b}}}\n---\n" +
			"{apiVersion: a.org/v1, kind: A, metadata: {name: b}, spec: {args: [--node-selector, a=b]}}"}, want: "default/a UnknownKind, default/b UnknownKind"},
	} {
		t.Run(name, func(t *testing.T) {
			enterRepo(t, tt.files)
			before := listFiles(t)
			got, out := checkRepo(t)
			withDigest := strings.NewReplacer("@DIGEST", regexp.MustCompile(`@[0-9a-f]{12}`).FindString(out)).Replace
			if got != tt.want || !strings.Contains(out, withDigest(tt.message)) || strings.Contains(out, "hunter2") {
				t.Fatalf("got %q, want %q and the text %q in %s", got, tt.want, tt.message, out)
			}
			if after := listFiles(t); !slices.Equal(before, after) {
				t.Errorf("the directory changed from %q to %q", before, after)
			}
			if tt.advised == nil {
				return
			}
			for file, text := range tt.advised {
				repoFiles{withDigest(file): text}.write(t)
			}
			if got, out := checkRepo(t, tt.args...); got != tt.wantAfter {
				t.Errorf("after the advice: got %q, want %q in %s", got, tt.wantAfter, out)
			}
		})
	}
}

func TestCheck_KindOfChartTemplate(t *testing.T) {
	const url, named = "url: 'oci://example.com/charts/web'", "chart: web, sourceRef: {kind: HelmRepository, name: r}"
	const rendered = `any(.results[]; .object.kind == "Pod" and .verdict == "Allowed")`
	const invalid = `any(.results[]; .cause == "InvalidInput")`
	for template, tt := range map[string]struct {
		code int
		want string
	}{
		"kind: HelmChart, spec: {" + named + "}":                                            {0, rendered},
		"kind: OCIRepository, spec: {" + url + ", ref: {tag: 1.0.0}, secretRef: {name: a}}": {0, rendered},
		"kind: OCIRepository, spec: {" + url + ", ref: {tag: 2.0.0}, insecure: true}":       {1, `any(.downloads[]; test("oci://example.com/charts/web --version 2.0.0") and test("--plain-http"))`},
		"kind: OCIRepository, spec: {" + url + ", ref: {semver: 1.x, semverFilter: rc}}":    {1, `any(.results[]; .cause == "UnsupportedField")`},
		"kind: OCIRepository, spec: {ref: {tag: 1.0.0}}":                                    {1, invalid},
		"kind: OCIRepository, spec: {" + url + ", ref: {tag: 1.0.0}, chart: web}":           {1, invalid},
		"spec: {" + url + ", " + named + "}":                                                {1, invalid},
		"kind: Bucket, spec: {" + named + "}":                                               {1, invalid},
	} {
		t.Run(template, func(t *testing.T) {
			files := webChart(".charts/web", "1.0.0")
			files["app.yaml"] = helmRelease("chart: {"+template+"}") + "---\n" + clitest.Class("dc1", "nodeSelector: {zone: dc1}")
			t.Chdir(t.TempDir())
			files.write(t)
			clitest.ExpectJSON(t, "", tt.code, tt.want, "check", "-f", "app.yaml", "--charts", ".charts", "--class", "dc1", "--inject")
		})
	}
}

func TestCheck_TextGroupsUnknownByCause(t *testing.T) {
	files := repoFiles{"pod.yaml": podIn("web", "dc1"), "source.yaml": fluxSource("OCIRepository", "r", "url: 'oci://example.com/web', ref: {tag: 1.0.0}")}
	for i := range 20 {
		files[fmt.Sprintf("app%02d.yaml", i)] = strings.Replace(helmRelease("chartRef: {kind: OCIRepository, name: r}"), "name: app", fmt.Sprint("name: app", i), 1)
	}
	enterRepo(t, files)
	const want = `The check fails: 20 objects could not be checked, 1 is allowed.

Unknown (20): a chart is not available
  HelmRelease flux/app0 and 19 more: the chart web 1.0.0 was not found
  fix: run these commands, and check with --charts .charts
    mkdir -p .charts
    mkdir -p .charts/web@1e35708eb87d && helm pull oci://example.com/web --version 1.0.0 -d .charts/web@1e35708eb87d
`
	if code, out, errs := clitest.Invoke(t, "", repoArgs...); code != 1 || !strings.HasPrefix(out, want) {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}
