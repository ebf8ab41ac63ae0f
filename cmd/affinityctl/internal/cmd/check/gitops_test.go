package check_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

const (
	ownChart   = "chart: {spec: {chart: ./web, sourceRef: {kind: GitRepository, name: flux-system}}}"
	ciphertext = "'ENC[AES256_GCM,data:AAAA,type:str]'"
	ownURL     = "url: 'https://example.com/a/mine'"
	widgetCRD  = "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: widgets.a.org}, " +
		"spec: {group: a.org, names: {kind: Widget}, versions: [{name: v1, served: true}]}}"
)

// releaseWith returns a release of a chart that has one good Pod, and the template.
func releaseWith(spec, template string) repoFiles {
	return webChart("web", "1.0.0").with(repoFiles{"app.yaml": helmRelease(ownChart + ", " + spec), "web/templates/more.yaml": template})
}

func badPodIf(condition string) string {
	return "{{ if " + condition + " }}\n" + podIn("bad", "dc2") + "\n{{ end }}"
}

func badHook(events string) string {
	return strings.Replace(podIn("bad", "dc2"), "name: bad", "name: bad\n  annotations: {helm.sh/hook: '"+events+"'}", 1)
}

func TestCheck_ReleaseRendering(t *testing.T) {
	const passes, fails, unknown = "flux/web Allowed", "flux/bad Denied, flux/web Allowed", "flux/app MissingVariable, flux/web Allowed"
	const printsMode = "{apiVersion: v1, kind: ConfigMap, metadata: {name: c}, data: {a: {{ quote .Values.mode }} }}\n---\n"
	needsWidget := releaseWith("", badPodIf(`.Capabilities.APIVersions.Has "a.org/v1/Widget"`))
	runRepoCases(t, map[string]repoCase{
		"no CRD":           {needsWidget, passes, ""},
		"CRD in a file":    {needsWidget.with(repoFiles{"crd.yaml": widgetCRD}), fails, ""},
		"CRD in the chart": {needsWidget.with(repoFiles{"web/crds/crd.yaml": widgetCRD}), fails, ""},
		"CRD of a later release": {needsWidget.with(repoFiles{
			"z.yaml":       strings.NewReplacer("app", "z", "./web", "./z").Replace(helmRelease(ownChart)),
			"z/Chart.yaml": "{apiVersion: v2, name: z, version: 1.0.0}", "z/templates/crd.yaml": widgetCRD,
		}), fails, ""},
		"removed API":         {releaseWith("", badPodIf(`.Capabilities.APIVersions.Has "policy/v1beta1"`)), passes, ""},
		"second revision":     {releaseWith("", badPodIf("gt .Release.Revision 1")), fails, ""},
		"upgrade moves a Pod": {releaseWith("", podIn("bad", `{{ ternary "dc1" "dc2" .Release.IsInstall }}`)), "flux/bad Allowed, " + fails, ""},
		"upgrade fails":       {releaseWith("", "{{ if .Release.IsUpgrade }}{{ fail `no` }}{{ end }}"), "flux/app RenderFailed, " + passes, "as an upgrade"},
		"upgrade reads its Secret": {releaseWith("", "{apiVersion: v1, kind: Secret, metadata: {name: s}, stringData: {a: b}}\n"+
			`# {{ if .Release.IsUpgrade }}{{ required "lost" (lookup "v1" "Secret" "flux" "s").data.a }}{{ end }}`), passes, ""},
		"enabled test":        {releaseWith("test: {enable: true}", badHook("test")), fails, ""},
		"filtered test":       {releaseWith("test: {enable: true, filters: [{name: bad, exclude: true}]}", badHook("test")), passes, ""},
		"disabled hook":       {releaseWith("install: {disableHooks: true}", badHook("pre-install")), passes, ""},
		"hook of two actions": {releaseWith("install: {disableHooks: true}", badHook("pre-install, pre-upgrade")), fails, ""},
		"no rollback":         {releaseWith("", badHook("pre-rollback")), passes, ""},
		"rollback":            {releaseWith("upgrade: {remediation: {retries: 1}}", badHook("pre-rollback")), fails, ""},
		"post renderer deletes": {releaseWith("postRenderers: [{kustomize: {patches: [{patch: '{$patch: delete, apiVersion: v1, kind: Pod, metadata: {name: bad}}'}]}}]",
			podIn("bad", "dc2")), passes, "templates/pod.yaml"},
		"printed ciphertext":  {releaseWith("values: {mode: "+ciphertext+"}", printsMode), passes, ""},
		"compared ciphertext": {releaseWith("values: {mode: "+ciphertext+"}", printsMode+badPodIf(`eq .Values.mode "a"`)), unknown, "mode is encrypted"},
		"optional values":     {releaseWith("valuesFrom: [{kind: Secret, name: s, optional: true}]", ""), passes, "assumed not to exist: Secret flux/s"},
		"ignored template":    {releaseWith("", podIn("bad", "dc2")).with(repoFiles{".sourceignore": "more.yaml"}), passes, ""},
	})
}

type repoCase struct {
	files         repoFiles
	want, message string
}

func runRepoCases(t *testing.T, cases map[string]repoCase) {
	t.Helper()
	for name, tt := range cases {
		t.Run(name, func(t *testing.T) {
			enterRepo(t, tt.files)
			if got, out := checkRepo(t, "--charts", ".charts"); got != tt.want || !strings.Contains(out, tt.message) {
				t.Errorf("got %q, want %q and the text %q in %s", got, tt.want, tt.message, out)
			}
		})
	}
}

func TestCheck_FluxSources(t *testing.T) {
	const passes, fails = "shop/web Allowed", "shop/old Denied, shop/web Allowed"
	apps := fluxKustomization("apps", "path: ./apps, targetNamespace: shop")
	source := func(spec string) repoFiles {
		return repoFiles{"sync.yaml": fluxSource("GitRepository", "flux-system", ownURL+", "+spec) + apps, "apps/pod.yaml": podIn("web", "dc1"), "apps/old/pod.yaml": podIn("old", "dc2")}
	}
	generated := func(copies string) repoFiles {
		return repoFiles{
			"sync.yaml": "{apiVersion: source.extensions.fluxcd.io/v1beta1, kind: ArtifactGenerator, metadata: {name: g, namespace: flux}, " +
				"spec: {sources: [{alias: r, kind: GitRepository, name: flux-system}], artifacts: [{name: flux-system, copy: [" + copies + "]}]}}\n" +
				strings.Replace(apps, "GitRepository", "ExternalArtifact", 1),
			"team/base/pod.yaml": podIn("web", "dc1"), "team/apps/kustomization.yaml": "resources: [../base/pod.yaml]",
		}
	}
	const copyApps = "{from: '@r/team/apps/**', to: '@artifact/apps/'}"
	withGenerator := func(artifactName, field string) repoFiles {
		files := generated(copyApps)
		files["sync.yaml"] = strings.Replace(files["sync.yaml"], "artifacts: [{name: flux-system", field+", artifacts: [{"+artifactName, 1)
		return files
	}
	runRepoCases(t, map[string]repoCase{
		".sourceignore":                  {source("").with(repoFiles{".sourceignore": "old/", "apps/old/bad.yaml": "kind: ["}), passes, "apps/old/pod.yaml"},
		"ignored kustomization":          {source("ignore: /apps/old").with(repoFiles{"apps/old/kustomization.yaml": "resources: [pod.yaml]"}), passes, ""},
		"ignore overrides .sourceignore": {source("ignore: '!old/'").with(repoFiles{"apps/.sourceignore": "old/"}), fails, ""},
		"submodules":                     {source("recurseSubmodules: true"), "flux/apps UnsupportedField, " + fails, "spec.recurseSubmodules"},
		"unknown field":                  {source("overlay: a"), "flux/apps UnsupportedField, " + fails, "unknown field spec.overlay"},
		"local chart named like a remote one": {webChart("web", "1.0.0").with(repoFiles{
			"app.yaml": fluxSource("HelmRepository", "r", ownURL) + helmRelease("chart: {spec: {chart: web, sourceRef: {kind: HelmRepository, name: r}}}"),
		}), "default/web Allowed, flux/app MissingChart", "helm pull"},
		"two directories":    {generated(copyApps + ", {from: '@r/team/base/', to: '@artifact/'}"), passes, ""},
		"base is not copied": {generated(copyApps), "flux/apps RenderFailed, " + passes, "needs team/base/pod.yaml"},
		"rearranged":         {generated(copyApps + ", {from: '@r/other/**', to: '@artifact/base/'}"), "default/web Allowed, flux/apps UnsupportedField", ""},
		"generator with an unknown field": {
			withGenerator("name: '{app}'", "forEach: team"), "default/web Allowed, flux/apps UnsupportedField", "unknown field spec.forEach",
		},
		"artifact without a generator": {withGenerator("name: other", "interval: 1m"), "default/web Allowed, flux/apps MissingObject", "ExternalArtifact flux/flux-system"},
		"downloads are not deployed": {repoFiles{
			"sync.yaml": fluxKustomization("all", "path: ./"), "pod.yaml": podIn("web", "dc1"), ".charts/a+b@c/pod.yaml": podIn("bad", "dc2"),
		}, "default/web Allowed", ""},
		"same path on another branch": {repoFiles{
			"sync.yaml": strings.ReplaceAll(fluxSource("GitRepository", "flux-system", ownURL+", ref: {branch: main}"), "flux}", "flux-system}") +
				fluxSource("GitRepository", "next", ownURL+", ref: {branch: next}") + strings.Replace(apps, "flux-system", "next", 1),
			"apps/pod.yaml": podIn("web", "dc1"),
		}, "default/web Allowed, flux/apps RemoteSource", "--branch=next"},
	})
}

// downloads returns the commands that a check prints, without the first mkdir.
func downloads(t *testing.T) []string {
	t.Helper()
	var report check.Report
	clitest.InvokeJSON(t, "", &report, slices.Concat(repoArgs, []string{"--charts", ".charts"})...)
	return report.Downloads[min(1, len(report.Downloads)):]
}

// runDownloads runs the printed commands with a shell function in place of each tool, and returns their output.
func runDownloads(t *testing.T, function string) string {
	t.Helper()
	script := "mkdir -p .charts\n"
	for _, tool := range []string{"git", "helm", "flux", "kustomize", "argocd"} {
		script += tool + "() { " + function + "; }\n"
	}
	out, err := exec.CommandContext(t.Context(), "sh", "-ec", script+strings.Join(downloads(t), "\n")).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return string(out)
}

func TestCheck_DownloadCommandsKeepTextAsArguments(t *testing.T) {
	const odd, server = "a'b\";$(false)`false`&c", "https://example.com/"
	for name, tt := range map[string]struct{ url, chart, revision, wantArgument string }{
		"chart name":     {server, odd, "1.0.0", odd},
		"chart URL":      {server + odd, "web", "1.0.0", server + odd},
		"chart range":    {server, "web", ">=1 <2", ">=1 <2"},
		"Git URL":        {server + odd, "", "", server + odd},
		"branch":         {server + "a", "", odd, "--branch=" + odd},
		"short commit":   {server + "a", "", "abc1234", "abc1234"},
		"full reference": {server + "a", "", "refs/pull/1/head", "refs/pull/1/head"},
		// These get no command.
		"dash in a chart name": {server, "--help", "1.0.0", ""},
		"dash in a version":    {server, "web", "--help", ""},
		"dash in a chart URL":  {"--help=://", "web", "1.0.0", ""},
		"dash in a Git URL":    {"--help", "", "", ""},
		"dash in a branch":     {server + "a", "", "--help", ""},
		"line break":           {server, "a\nb", "1.0.0", ""},
		"OCI tag":              {"oci://example.com", "web", "latest", ""},
		"Git range":            {server + "a", "", ">=1.0.0", ""},
		"Git wildcard":         {server + "a", "", "1.x", ""},
	} {
		t.Run(name, func(t *testing.T) {
			enterRepo(t, repoFiles{"app.yaml": argoApplication("app", fmt.Sprintf("source: {repoURL: %q, chart: %q, targetRevision: %q, path: p}", tt.url, tt.chart, tt.revision))})
			if got, out := checkRepo(t); !strings.HasPrefix(got, "default/app ") {
				t.Fatalf("the Application is not Unknown: %s", out)
			}
			out := runDownloads(t, `printf '%s\n' "$@"`)
			if !slices.Contains(strings.Split(strings.TrimSpace(out), "\n"), tt.wantArgument) {
				t.Errorf("got the arguments %q, want %q", out, tt.wantArgument)
			}
		})
	}
}

func TestCheck_SavedBuildIsTiedToItsInputs(t *testing.T) {
	input := repoFiles{
		"a/kustomization.yaml": "resources: [../base]\nhelmCharts: [{name: web, valuesFile: v.yaml}]", "a/v.yaml": "a: b",
		"base/kustomization.yaml": "resources: [pod.yaml]", "base/pod.yaml": podIn("base", "dc1"),
	}.with(webChart("a/charts/web", "1.0.0"))
	enterRepo(t, input.with(repoFiles{"../built": podIn("web", "dc1")}))
	runDownloads(t, `cp ../built "$5"`)
	for file, text := range input {
		if got, out := checkRepo(t, "--charts", ".charts"); got != "default/web Allowed" || !strings.Contains(out, "were used instead") {
			t.Fatalf("with unchanged files: %s", out)
		}
		repoFiles{file: text + "\n# changed"}.write(t)
		if got, out := checkRepo(t, "--charts", ".charts"); !strings.Contains(got, "a ToolNotRun") || !strings.Contains(out, "stale") {
			t.Errorf("after a change of %s: %s", file, out)
		}
		input.write(t)
	}
}

func TestCheck_ApplicationSetAdviceWorks(t *testing.T) {
	const set = "{apiVersion: argoproj.io/v1alpha1, kind: ApplicationSet, metadata: {name: all}, spec: {generators: []}}"
	for generated, want := range map[string]string{
		"- {apiVersion: argoproj.io/v1alpha1, kind: Application, metadata: {name: a}, spec: {destination: {namespace: shop}, source: {path: web}}}": "shop/web Denied",
		"null": "default/web Denied", "[]": "default/web Denied", "": "argocd/all ToolNotRun, default/web Denied",
	} {
		enterRepo(t, repoFiles{"argo/kustomization.yaml": "namespace: argocd\nresources: [set.yaml]", "argo/set.yaml": set, "web/pod.yaml": podIn("web", "dc2"), "../generated": generated})
		runDownloads(t, `grep -q '"namespace":"argocd"' "$6" && cat ../generated`)
		if got, out := checkRepo(t, "--charts", ".charts"); got != want {
			t.Errorf("for %q: got %q, want %q in %s", generated, got, want, out)
		}
	}
}

func TestCheck_CustomResourceSettings(t *testing.T) {
	const policy = `{apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: 'true'},
  annotations: {affinity.cozystack.io/default-class: dc1}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: gpu},
  spec: {nodeSelector: {pool: gpu}, tolerations: [{key: gpu, operator: Exists}], exclusive: {taints: [{key: gpu, effect: NoSchedule}]}}}`
	const missing = "{annotations: {affinity.cozystack.io/class: nope}}"
	for object, want := range map[string]int{
		"a.org/v1, kind: A, spec: {pods: " + missing + "}":                                                                         1,
		"a.org/v1, kind: A, spec: {tolerations: [{key: other, operator: Exists}]}":                                                 0,
		"monitoring.coreos.com/v1, kind: Prometheus, spec: {}":                                                                     0,
		"monitoring.coreos.com/v1, kind: Prometheus, spec: {podMetadata: " + missing + "}":                                         1,
		"monitoring.coreos.com/v1, kind: Prometheus, spec: {tolerations: [{key: gpu, operator: Exists}]}":                          0,
		"monitoring.coreos.com/v1, kind: Prometheus, spec: {nodeSelector: {pool: gpu}, tolerations: [{key: gpu}]}":                 1,
		"elasticsearch.k8s.elastic.co/v1, kind: Elasticsearch, spec: {nodeSets: [{}, {podTemplate: {metadata: " + missing + "}}]}": 1,
	} {
		enterRepo(t, repoFiles{"../policy.yaml": policy, "a.yaml": "{metadata: {name: a}, apiVersion: " + object + "}"})
		if code, out, errs := clitest.Invoke(t, "", "check", "-f", "a.yaml", "--classes", "../class.yaml", "--classes", "../policy.yaml"); code != want {
			t.Errorf("%s: exit code %d, want %d: %s%s", object, code, want, out, errs)
		}
	}
}

func TestCheck_NodePoolWithoutPodTemplateInherits(t *testing.T) {
	enterRepo(t, repoFiles{"kafka.yaml": `{apiVersion: kafka.strimzi.io/v1, kind: Kafka, metadata: {name: k}, spec: {kafka: {template: {pod: {affinity: {nodeAffinity: {
  requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [dc1]}]}]}}}}}}}}
---
{apiVersion: kafka.strimzi.io/v1, kind: KafkaNodePool, metadata: {name: pool, labels: {strimzi.io/cluster: k}}, spec: {template: {podSet: {}}}}`})
	if got, out := checkRepo(t, "--inject=false"); got != "default/pool Allowed" {
		t.Error(out)
	}
}

func TestCheck_NotesLookupsThatFindNothing(t *testing.T) {
	enterRepo(t, releaseWith("", badPodIf(`lookup "v1" "Secret" "flux" "s"`)))
	if got, out := checkRepo(t, "--lookup", os.DevNull); got != "flux/web Allowed" || !strings.Contains(out, "assumed not to exist: Secret flux/s") {
		t.Error(out)
	}
}

func TestCheck_RemoteReleaseIsNotEvaluated(t *testing.T) {
	enterRepo(t, repoFiles{"app.yaml": helmRelease("chart: {spec: {chart: web}}, kubeConfig: {secretRef: {name: a}}"), "pod.yaml": podIn("web", "dc1")})
	_, out := checkRepo(t)
	coverage := decodeReport(t, out).Coverage
	if !strings.Contains(out, "spec.kubeConfig") || coverage.Workloads.NotEvaluated != 0 || coverage.Releases.NotEvaluated != 1 {
		t.Error(out)
	}
}

func TestCheck_FIFOInChartsOutsideTheRepository(t *testing.T) {
	for _, link := range []string{"web-1.0.0.tgz", "web/.helmignore", "web/Chart.yaml", "web/templates/a.yaml"} {
		pipe := filepath.Join(t.TempDir(), "pipe")
		input := repoFiles{"app.yaml": helmRelease("chart: {spec: {chart: web}}"), pipe: "FIFO", "../charts/" + link: "-> " + pipe}
		if strings.HasPrefix(link, "web/") {
			input = webChart("../charts/web", "1.0.0").with(input)
		}
		enterRepo(t, input)
		if _, out := checkRepo(t, "--charts", "../charts"); !strings.Contains(out, "regular file") {
			t.Errorf("%s: %s", link, out)
		}
	}
}

// BenchmarkCheck_Releases shows how the time grows. The target for 1,000 releases is at most 12 times that of 100.
func BenchmarkCheck_Releases(b *testing.B) {
	for _, count := range []int{100, 1000} {
		b.Run(strconv.Itoa(count), func(b *testing.B) {
			input := webChart(".charts/web", "1.0.0")
			for i := range count {
				objects := "{apiVersion: v1, kind: Namespace, metadata: {name: flux, labels: {affinity.cozystack.io/enforce: deny}}}\n" +
					fluxSource("HelmRepository", "r", ownURL) + helmRelease("chart: {spec: {chart: web, sourceRef: {kind: HelmRepository, name: r}}}")
				input[fmt.Sprintf("app%d.yaml", i)] = strings.ReplaceAll(objects, ": flux", fmt.Sprint(": team", i))
			}
			enterRepo(b, input)
			for b.Loop() {
				code, out, errs := clitest.Invoke(b, "", slices.Concat(repoArgs, []string{"--charts", ".charts"})...)
				if code != 0 || !strings.Contains(out, fmt.Sprintf("%d objects are allowed", 2*count)) {
					b.Fatal(out, errs)
				}
			}
		})
	}
}
