package tasks_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// guideJob returns the script of the first workflow in the CI guide.
func guideJob(t *testing.T) string {
	t.Helper()
	guide, err := os.ReadFile("../../../../docs/guides/ci.md")
	if err != nil {
		t.Fatal(err)
	}
	_, block, _ := strings.Cut(string(guide), "```yaml\n")
	block, _, _ = strings.Cut(block, "```")
	var workflow struct {
		Jobs struct {
			Repository struct{ Steps []struct{ Run string } }
		}
	}
	if err := yaml.Unmarshal([]byte(block), &workflow); err != nil {
		t.Fatal(err)
	}
	script := ""
	for _, step := range workflow.Jobs.Repository.Steps {
		script += step.Run
	}
	return script
}

// The job runs with the real Helm and jq, and needs no cluster.
func TestCIGuide_JobSurvivesChartUpdates(t *testing.T) {
	dir, job, searchPath := t.TempDir(), guideJob(t), os.Getenv("PATH")
	if err := os.CopyFS(dir, os.DirFS("testdata/ci-job")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"helm", "affinityctl"} {
		binary, err := controlplane.Binary(name)
		if err != nil {
			t.Fatal(err)
		}
		searchPath = filepath.Dir(binary) + ":" + searchPath
	}
	server := httptest.NewServer(http.FileServer(http.Dir(filepath.Join(dir, "served"))))
	t.Cleanup(server.Close)
	run := func(script string, wantCode int, wantText string) {
		t.Helper()
		command := exec.CommandContext(t.Context(), "sh", "-ec", script)
		command.Dir, command.Env = filepath.Join(dir, "repo"), []string{"HOME=" + dir, "PATH=" + searchPath}
		out, err := command.CombinedOutput()
		if command.ProcessState.ExitCode() != wantCode || !strings.Contains(string(out), wantText) || strings.Contains(string(out), "deprecated") {
			t.Fatalf("got %v, want exit code %d, the text %q and no warning from kustomize:\n%s", err, wantCode, wantText, out)
		}
	}
	publish := func(version, zone string) {
		run("echo 'zone: "+zone+"' > ../chart/values.yaml; helm package ../chart -d ../served --version "+version+"; helm repo index ../served", 0, "")
	}
	edit := func(old, text string) { run("sed -i 's|"+old+"|"+text+"|' apps/web.yaml", 0, "") }
	const conflict = "::error file=apps/web.yaml,line=11,"

	edit("https://charts.example.org", server.URL)
	publish("1.0.0", "dc1")
	run(job, 0, "helm pull web")

	publish("1.1.0", "dc2")
	run(job, 0, "--version 1.0.0")
	edit("1.0.0", "1.x")
	run(job, 1, conflict)

	publish("1.2.0", "dc1")
	run(job, 0, "--version 1.x")
}
