package check_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestCheck_PrintsNoCredentials(t *testing.T) {
	const (
		host    = "git.example.invalid"
		secret  = "hunter2"
		address = "https://bot:" + secret + "@" + host + "/team/base.git?token=" + secret
		quoted  = "'" + address + "'"
		argo    = "---\napiVersion: argoproj.io/v1alpha1\nmetadata: {name: web}\n"
	)
	for name, tt := range map[string]struct {
		files repoFiles
		args  []string
	}{
		"remote base":  {files: repoFiles{"kustomization.yaml": "resources: [" + quoted + "]"}},
		"remote patch": {files: repoFiles{"kustomization.yaml": "patches: [{path: " + quoted + "}]"}},
		"flag -k":      {files: repoFiles{"pod.yaml": podIn("web", "dc1")}, args: []string{"-k", address}},
		"flag -f":      {files: repoFiles{"pod.yaml": podIn("web", "dc1")}, args: []string{"-f", address}},
		"HelmRepository": {files: repoFiles{"app.yaml": fluxSource("HelmRepository", "r", "url: "+quoted) +
			helmRelease("chart: {spec: {chart: web, sourceRef: {kind: HelmRepository, name: r}}}")}},
		"GitRepository": {files: repoFiles{"app.yaml": fluxSource("GitRepository", "r", "url: "+quoted) +
			helmRelease("chart: {spec: {chart: ./web, sourceRef: {kind: GitRepository, name: r}}}")}},
		"ApplicationSet": {files: repoFiles{"app.yaml": podIn("web", "dc1") + "\n" + argo +
			"kind: ApplicationSet\nspec: {template: {spec: {source: {repoURL: " + quoted + "}}}}"}},
	} {
		t.Run(name, func(t *testing.T) {
			enterRepo(t, tt.files)
			for _, format := range []string{"text", "json", "yaml", "junit", "sarif", "github"} {
				_, out, errs := clitest.Invoke(t, "", slices.Concat(repoArgs, tt.args, []string{"-o", format})...)
				if printed := out + errs; strings.Contains(printed, secret) || !strings.Contains(printed, host) {
					t.Fatalf("-o %s must show the URL without its credentials:\n%s", format, printed)
				}
			}
		})
	}
}
