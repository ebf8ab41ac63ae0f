package check_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// argoApplication returns an Application for namespace shop, which injects class dc1.
func argoApplication(name, source string) string {
	return "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: " + name + "}\nspec:\n  " + source + `
  destination: {name: in-cluster, namespace: shop}
  syncPolicy:
    syncOptions: [CreateNamespace=true]
    managedNamespaceMetadata:
      labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
      annotations: {affinity.cozystack.io/default-class: dc1}
`
}

func podIn(name, zone string) string {
	return "apiVersion: v1\nkind: Pod\nmetadata:\n  name: " + name + "\nspec:\n  nodeSelector: {topology.kubernetes.io/zone: " + zone + "}\n"
}

func TestCheck_ArgoApplications(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("%s was fetched", r.URL) }))
	t.Cleanup(server.Close)
	type files = map[string]string // a value that starts with "-> " is a symbolic link
	const allowed, denied, unknown = "shop/web Allowed", "shop/web Denied", "default/app Unknown"
	app := func(source string) string {
		return argoApplication("app", "source: {repoURL: 'https://example.com/gitops.git', "+source+"}")
	}
	chart := func(dir, application string, more files) files {
		all := files{"app.yaml": application, dir + "/Chart.yaml": "{apiVersion: v2, name: web, version: 1.0.0}",
			dir + "/values.yaml": "zone: dc2", dir + "/templates/pod.yaml": podIn("web", "{{ .Values.zone }}")}
		for name, text := range more {
			all[name] = text
		}
		return all
	}
	for name, tt := range map[string]struct {
		files         files
		want, message string
		args          []string // the default is -f REPO -R --strict
	}{
		"directory":            {files: files{"app.yaml": app("path: web"), "web/pod.yaml": podIn("web", "dc2")}, want: denied},
		"without -R":           {files: files{"app.yaml": app("path: web"), "web/pod.yaml": podIn("web", "dc2")}, want: denied, args: []string{"-f", "REPO"}},
		"part of a repository": {files: files{"k8s/app.yaml": app("path: k8s/web"), "k8s/web/pod.yaml": podIn("web", "dc2")}, want: denied, args: []string{"-f", "REPO/k8s"}},
		"recurse and exclude": {files: files{"app.yaml": app("path: web, directory: {recurse: true, exclude: '{old/*,x.yaml}'}"),
			"web/a/pod.yaml": podIn("web", "dc1"), "web/old/pod.yaml": podIn("old", "dc2")}, want: allowed, message: "leaves out: /web/old/pod.yaml"},
		"app of apps that includes itself": {files: files{"apps/root.yaml": argoApplication("root", "source: {path: apps}"), "apps/app.yaml": argoApplication("app", "source: {path: web}"),
			"web/pod.yaml": podIn("web", "dc1")}, want: allowed},
		"kustomization with overrides": {files: files{"web/kustomization.yaml": "resources: [../base/pod.yaml]", "base/pod.yaml": podIn("web", "dc1"),
			"app.yaml": app(`path: web, kustomize: {namePrefix: a-, commonLabels: {a: b}, patches: [{target: {kind: Pod}, patch: '- {op: add, path: /spec/nodeSelector/topology.kubernetes.io~1zone, value: dc2}'}]}`)},
			want: "shop/a-web Denied"},
		"chart":              {files: chart("web", app("path: web"), nil), want: denied, message: "templates/pod.yaml"},
		"values file":        {files: chart("web", app("path: web, helm: {valueFiles: [none.yaml, /$ARGOCD_APP_NAME-values.yaml], ignoreMissingValueFiles: true}"), files{"app-values.yaml": "zone: dc1"}), want: allowed},
		"missing values":     {files: chart("web", app("path: web, helm: {valueFiles: [none.yaml]}"), nil), want: unknown, message: "does not exist"},
		"values object wins": {files: chart("web", app("path: web, helm: {values: 'zone: dc3', valuesObject: {zone: dc1}}"), nil), want: allowed},
		"parameter wins":     {files: chart("web", app("path: web, helm: {values: 'zone: dc3', parameters: [{name: zone, value: dc1}, {name: x, value: 'a,b'}]}"), nil), want: allowed},
		"override file":      {files: chart("web", app("path: web"), files{"web/.argocd-source.yaml": "helm: {values: 'zone: dc1'}"}), want: allowed},
		"local dependency": {files: chart("web", app("path: all"), files{"all/Chart.yaml": "{apiVersion: v2, name: all, version: 1.0.0, dependencies: [{name: web, version: 1.0.0, repository: 'file://../web'}]}",
			"all/values.yaml": "web: {zone: dc1}"}), want: allowed},
		"copy of a remote chart": {files: chart("../charts/web", argoApplication("app", "sources: [{chart: web, helm: {valueFiles: [$v/prod.yaml]}}, {ref: v}]"), files{"prod.yaml": "zone: dc1"}),
			want: allowed, args: []string{"-f", "REPO", "--charts", "REPO/../charts"}},
		"two clusters": {files: files{"a.yaml": app("path: web"), "web/pod.yaml": podIn("web", "dc1"),
			"b.yaml": strings.NewReplacer("in-cluster", "edge", "dc1", "absent").Replace(app("path: web"))}, want: allowed + ", " + denied},
		"own Namespace wins": {files: files{"app.yaml": app("path: web"), "web/pod.yaml": podIn("web", "dc2"), "web/ns.yaml": "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}"},
			want: "shop/web NotGoverned", args: []string{"-f", "REPO"}},

		"remote chart": {files: files{"app.yaml": argoApplication("app", "source: {repoURL: 'https://example.com/charts', chart: redis, targetRevision: 1.2.3}")}, want: unknown,
			message: "helm pull redis --repo https://example.com/charts --version 1.2.3 -d .charts"},
		"remote without flags": {files: files{"app.yaml": app("path: absent")}, want: unknown, message: "default/app: not checked", args: []string{"-f", "REPO"}},
		"another repository": {files: files{".git/config": "[remote \"origin\"]\n\turl = git@example.com:mine.git", "app.yaml": app("path: web"), "web/pod.yaml": podIn("web", "dc1"),
			"mine.yaml": argoApplication("mine", "source: {repoURL: 'https://example.com/mine', path: web}")}, want: unknown + ", " + allowed},
		"root of another repository": {files: files{"app.yaml": app("path: ., helm: {}"), "web/pod.yaml": podIn("web", "dc1"),
			"mine.yaml": argoApplication("mine", "source: {repoURL: 'https://example.com/mine', path: web}")}, want: unknown + ", " + allowed, message: "remote repository gitops"},
		"plugin":        {files: files{"app.yaml": app("path: ., plugin: {}")}, want: unknown, message: "plugins are not run"},
		"Jsonnet":       {files: files{"app.yaml": app("path: web"), "web/a.jsonnet": "{}"}, want: unknown},
		"remote base":   {files: files{"app.yaml": app("path: web, kustomize: {components: ['" + server.URL + "/a']}"), "web/kustomization.yaml": "resources: []"}, want: unknown},
		"remote schema": {files: chart("web", app("path: web"), files{"web/values.schema.json": `{"$ref": "` + server.URL + `/schema.json"}`}), want: denied},
		"invalid metadata in a set": {files: files{"set.yaml": `{apiVersion: argoproj.io/v1alpha1, kind: ApplicationSet, metadata: {name: app}, spec: {template: {spec: {syncPolicy: {managedNamespaceMetadata:
 {labels: {affinity.cozystack.io/enforce: "yes", affinity.cozystack.io/inject: "{{inject}}"}}}}}}}`}, want: "default/app Denied, " + unknown, message: "managedNamespaceMetadata.labels[affinity.cozystack.io/enforce]"},

		"only a file is given": {files: files{"app.yaml": app("path: web"), "web/pod.yaml": podIn("secret", "dc1")}, want: unknown, args: []string{"-f", "REPO/app.yaml", "--strict"}},
		"path outside":         {files: files{"app.yaml": app("path: ../out"), "../out/pod.yaml": podIn("secret", "dc1")}, want: unknown, message: "outside"},
		"link to a directory":  {files: files{"app.yaml": app("path: web"), "web": "-> ../out", "../out/pod.yaml": podIn("secret", "dc1")}, want: unknown, message: "outside"},
		"link to a file":       {files: files{"app.yaml": app("path: web"), "web/pod.yaml": "-> ../../pod.yaml", "../pod.yaml": podIn("secret", "dc1")}, want: unknown, message: "outside"},
		"resource outside":     {files: files{"app.yaml": app("path: web"), "web/kustomization.yaml": "resources: [../../pod.yaml]", "../pod.yaml": podIn("secret", "dc1")}, want: unknown, message: "outside"},
		"values outside":       {files: chart("web", app("path: web, helm: {valueFiles: [../../v.yaml]}"), files{"../v.yaml": "zone: secret"}), want: unknown, message: "outside"},
		"link in a chart":      {files: chart("web", app("path: web"), files{"web/templates/x.yaml": "-> ../../../pod.yaml", "../pod.yaml": podIn("secret", "dc1")}), want: unknown, message: "outside"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			repo := filepath.Join(t.TempDir(), "repo")
			for name, text := range tt.files {
				file := filepath.Join(repo, name)
				err := os.MkdirAll(filepath.Dir(file), 0o700)
				if target, link := strings.CutPrefix(text, "-> "); link {
					err = cmp.Or(err, os.Symlink(target, file))
				} else {
					err = cmp.Or(err, os.WriteFile(file, []byte(text), 0o600))
				}
				if err != nil {
					t.Fatal(err)
				}
			}
			args := []string{"check", "--classes", "testdata/classes.yaml", "-o", "json"}
			if tt.args == nil {
				tt.args = []string{"-f", "REPO", "-R", "--strict"}
			}
			for _, arg := range tt.args {
				args = append(args, strings.Replace(arg, "REPO", repo, 1))
			}
			_, out, errs := clitest.Invoke(t, "", args...)
			var report struct {
				Results []struct {
					Verdict string
					Object  struct{ Namespace, Name string }
				}
			}
			if err := json.Unmarshal([]byte(out), &report); err != nil {
				t.Fatalf("%v: %s", err, errs)
			}
			var got []string
			for _, r := range report.Results {
				got = append(got, fmt.Sprintf("%s/%s %s", r.Object.Namespace, r.Object.Name, r.Verdict))
			}
			if out = strings.ReplaceAll(out, repo, ""); strings.Join(got, ", ") != tt.want || !strings.Contains(out, tt.message) || strings.Contains(out, "secret") {
				t.Errorf("want %q and the text %q, got %s", tt.want, tt.message, out)
			}
		})
	}
}
