package tasks_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

const ciGuide = "docs/guides/ci.md"

// extraFlags matches the sentence of the CI guide that gives the job's variable EXTRA_FLAGS a value.
var extraFlags = regexp.MustCompile("set `EXTRA_FLAGS` in the job to `([^`]+)`")

// ciJob runs the first workflow of the CI guide with the real Helm and jq. It needs no cluster.
type ciJob struct {
	t      *testing.T
	dir    string // a copy of the test data, whose subdirectory repo is the checkout
	script string
	env    map[string]string
}

// newCIJob reads the job's script and variables from the guide, and copies the test data.
func newCIJob(t *testing.T, testdata string) *ciJob {
	t.Helper()
	var workflow struct {
		Jobs struct {
			Repository struct {
				Env   map[string]string
				Steps []struct{ Run string }
			}
		}
	}
	if err := yaml.Unmarshal([]byte(firstYAMLBlock(t, readPage(t, ciGuide))), &workflow); err != nil {
		t.Fatal(err)
	}
	job := &ciJob{t: t, dir: t.TempDir(), env: workflow.Jobs.Repository.Env}
	for _, step := range workflow.Jobs.Repository.Steps {
		job.script += step.Run
	}
	if job.script == "" || len(job.env) == 0 {
		t.Fatalf("the first workflow of %s has no job named repository with a script and variables", ciGuide)
	}

	if err := os.CopyFS(job.dir, os.DirFS(testdata)); err != nil {
		t.Fatal(err)
	}

	job.env["HOME"] = job.dir
	job.env["PATH"] = os.Getenv("PATH")
	for _, name := range []string{"helm", "affinityctl"} {
		binary, err := controlplane.Binary(name)
		if err != nil {
			t.Fatal(err)
		}
		job.env["PATH"] = filepath.Dir(binary) + ":" + job.env["PATH"]
	}
	return job
}

// firstYAMLBlock returns the content of the first YAML code block in text.
func firstYAMLBlock(t *testing.T, text string) string {
	t.Helper()
	_, block, found := strings.Cut(text, "```yaml\n")
	if !found {
		t.Fatalf("no YAML block in:\n%s", text)
	}
	block, _, _ = strings.Cut(block, "```")
	return block
}

// run runs the job, and checks its exit code and output.
func (j *ciJob) run(wantCode int, wantText string) {
	j.t.Helper()
	j.runScript(j.script, wantCode, wantText)
}

// runScript runs a script in the checkout, and checks its exit code and output.
func (j *ciJob) runScript(script string, wantCode int, wantText string) {
	j.t.Helper()
	command := exec.CommandContext(j.t.Context(), "sh", "-ec", script)
	command.Dir = filepath.Join(j.dir, "repo")
	for name, value := range j.env {
		command.Env = append(command.Env, name+"="+value)
	}

	out, err := command.CombinedOutput()
	if command.ProcessState.ExitCode() != wantCode || !strings.Contains(string(out), wantText) || strings.Contains(string(out), "deprecated") {
		j.t.Fatalf("got %v, want exit code %d, the text %q and no warning from kustomize:\n%s", err, wantCode, wantText, out)
	}
}

// edit replaces text in a file of the checkout.
func (j *ciJob) edit(file, old, text string) {
	j.t.Helper()
	j.runScript("grep -q '"+old+"' "+file+"; sed -i 's|"+old+"|"+text+"|' "+file, 0, "")
}

func TestCIGuide_JobSurvivesChartUpdates(t *testing.T) {
	job := newCIJob(t, "testdata/ci-job")
	server := httptest.NewServer(http.FileServer(http.Dir(filepath.Join(job.dir, "served"))))
	t.Cleanup(server.Close)
	publish := func(version, zone string) {
		job.runScript("echo 'zone: "+zone+"' > ../chart/values.yaml; helm package ../chart -d ../served --version "+version+"; helm repo index ../served", 0, "")
	}
	const conflict = "::error file=apps/web.yaml,line=11,"

	job.edit("apps/web.yaml", "https://charts.example.org", server.URL)
	publish("1.0.0", "dc1")
	job.run(0, "helm pull web")

	publish("1.1.0", "dc2")
	job.run(0, "--version 1.0.0")
	job.edit("apps/web.yaml", "1.0.0", "1.x")
	job.run(1, conflict)

	publish("1.2.0", "dc1")
	job.run(0, "--version 1.x")
}

func TestCIGuide_JobFailsOnlyWhereServerDenies(t *testing.T) {
	job := newCIJob(t, "testdata/ci-variables")
	const denial, warning = "::error file=apps/web.yaml,", "::warning file=apps/web.yaml,"

	job.edit("apps/web.yaml", "${ZONE}", "dc2")
	job.run(1, denial)

	// A namespace with the label keeps its own mode.
	job.edit(".github/cluster.yaml", "labels: {}", "labels: {affinity.cozystack.io/enforce: warn}")
	job.run(0, warning)
	job.edit(".github/cluster.yaml", "affinity.cozystack.io/enforce: warn", "")

	// The namespace has no label again, so it follows a server that only warns.
	job.env["EXTRA_FLAGS"] = "--platform-all=warn"
	job.run(0, warning)
}

func TestCIGuide_StubSecretSuppliesFluxVariables(t *testing.T) {
	job := newCIJob(t, "testdata/ci-variables")
	job.run(1, "${ZONE} has no value")

	text := textFrom(t, ciGuide, "### Flux variables that are not in Git")
	stub := firstYAMLBlock(t, text)
	file, flags := fileComment.FindStringSubmatch(stub), extraFlags.FindStringSubmatch(text)
	if file == nil || flags == nil {
		t.Fatalf("%s must name the file of the stub, and the value of EXTRA_FLAGS", ciGuide)
	}
	if err := os.WriteFile(filepath.Join(job.dir, "repo", file[1]), []byte(stub), 0o600); err != nil {
		t.Fatal(err)
	}
	job.env["EXTRA_FLAGS"] = flags[1]
	job.run(0, "") // --strict fails unless the Pod was checked against its class

	job.edit(file[1], "ZONE: dc1", "ZONE: dc2")
	job.run(1, "zone=dc2 conflicts")
}
