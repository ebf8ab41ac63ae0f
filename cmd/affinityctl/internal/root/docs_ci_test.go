package root_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

var yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?)```")

// ciSnippets decodes the YAML blocks of docs/guides/ci.md, and then those of the sample jobs.
func ciSnippets(t *testing.T) []map[string]any {
	t.Helper()
	text, err := os.ReadFile("../../docs/guides/ci.md")
	if err != nil {
		t.Fatal(err)
	}
	samples, err := os.ReadFile("../../config/samples/README.md")
	if err != nil {
		t.Fatal(err)
	}

	var found []map[string]any
	for _, block := range yamlBlock.FindAllSubmatch(slices.Concat(text, samples), -1) {
		var snippet map[string]any
		if err := yaml.UnmarshalStrict(block[1], &snippet); err != nil {
			t.Fatalf("%v in\n%s", err, block[1])
		}
		found = append(found, snippet)
	}
	return found
}

// snippetWith returns the last snippet that has the top-level field.
func snippetWith(t *testing.T, field string) map[string]any {
	t.Helper()
	for _, snippet := range slices.Backward(ciSnippets(t)) {
		if _, ok := snippet[field]; ok {
			return snippet
		}
	}
	t.Fatalf("no CI snippet has the field %s", field)
	return nil
}

// runPipeline runs the affinityctl commands of a pipeline on the example chart, and checks that
// they write the file that the pipeline uploads.
func runPipeline(t *testing.T, commands []string, uploaded string) {
	t.Helper()
	bin, dir := program(t), copyOf(t, "testdata/examples")
	for _, line := range commands {
		if !strings.HasPrefix(line, "affinityctl ") {
			continue
		}
		if code, out := try(t, bin, dir, line); code != 0 {
			t.Errorf("%s: exit code %d\n%s", line, code, out)
		}
	}
	if text, err := os.ReadFile(filepath.Join(dir, uploaded)); err != nil || len(text) == 0 {
		t.Errorf("%q is uploaded but was not written: %v", uploaded, err)
	}
}

func TestCIGuide_GitHubWorkflowRuns(t *testing.T) {
	var workflow struct {
		On   any
		Jobs map[string]struct {
			RunsOn string `json:"runs-on"`
			Steps  []struct {
				Uses, Run, If string
				With          map[string]string
			}
		}
	}
	decode(t, snippetWith(t, "jobs"), &workflow)
	var commands []string
	uploaded := ""
	for _, job := range workflow.Jobs {
		if job.RunsOn == "" {
			t.Error("the job has no runs-on")
		}
		for _, step := range job.Steps {
			if (step.Uses == "") == (step.Run == "") {
				t.Errorf("a step needs exactly one of uses and run: %+v", step)
			}
			commands = append(commands, step.Run)
			if strings.Contains(step.Uses, "upload-sarif@") {
				uploaded = step.With["sarif_file"]
				if step.If != "always()" {
					t.Error("the upload step is skipped when the check fails")
				}
			}
		}
	}
	runPipeline(t, commands, uploaded)
}

// repositoryJob returns the script of the job that gates a repository, with the job's variables.
func repositoryJob(t *testing.T) string {
	t.Helper()
	var workflow struct {
		Jobs struct {
			Repository struct {
				Env   map[string]string
				Steps []struct{ Run string }
			}
		}
	}
	decode(t, ciSnippets(t)[0], &workflow)

	steps := workflow.Jobs.Repository.Steps
	if len(steps) == 0 {
		t.Fatal("the first snippet of docs/guides/ci.md has no job named repository")
	}

	var variables []string
	for name, value := range workflow.Jobs.Repository.Env {
		variables = append(variables, name+"='"+value+"'\n")
	}
	return strings.Join(variables, "") + steps[len(steps)-1].Run
}

func TestCIGuide_RepositoryJobSurvivesFailedDownload(t *testing.T) {
	// This stand-in for helm pull has only the chart web, which it copies to the directory after -d.
	const helm = "#!/bin/sh\n[ \"$2\" = web ] || exit 1\nfor last; do :; done\ncp -R .remote/web \"$last\"\n"
	bin := program(t)
	if err := os.WriteFile(filepath.Join(bin, "helm"), []byte(helm), 0o700); err != nil {
		t.Fatal(err)
	}

	code, out := try(t, bin, copyOf(t, "testdata/failed-download"), repositoryJob(t))

	var annotations []string
	for line := range strings.Lines(out) {
		if strings.HasPrefix(line, "::error") {
			annotations = append(annotations, line)
		}
	}
	if code != 1 || len(annotations) != 2 {
		t.Fatalf("exit code %d, want 1 and two errors:\n%s", code, out)
	}
	for i, want := range []string{"HelmRelease shop/gone", "Pod shop/web"} {
		if !strings.Contains(annotations[i], want) {
			t.Errorf("error %d is not about %s:\n%s", i+1, want, out)
		}
	}
}

func TestCIGuide_GitLabPipelineRuns(t *testing.T) {
	var pipeline struct {
		Affinity struct {
			Image     string
			Script    []string
			Artifacts struct {
				When    string
				Reports struct{ JUnit string }
			}
		}
	}
	decode(t, snippetWith(t, "affinity"), &pipeline)
	job := pipeline.Affinity
	if job.Image == "" || job.Artifacts.When != "always" {
		t.Errorf("got %+v", job)
	}
	runPipeline(t, job.Script, job.Artifacts.Reports.JUnit)
}

func decode(t *testing.T, from, into any) {
	t.Helper()
	text, err := json.Marshal(from)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, into); err != nil {
		t.Fatal(err)
	}
}

func TestCheckJSON_MatchesItsSchema(t *testing.T) {
	t.Parallel()
	schema, err := jsonschema.NewCompiler().Compile("../../docs/check.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	bad, err := filepath.Glob(filepath.Join(clitest.OperatorsDir, "*.bad.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	runs := [][]string{{"-f", "testdata/input", "--classes", "testdata/classes.yaml"}, {"-f", "testdata/input", "--classes", "testdata/classes.yaml", "--class", "fast"},
		{"--chart", "../../charts/examples/forgetful", "--classes", "testdata/classes.yaml", "--class", "fast"}, {"-f", "testdata/examples/cache.yaml"}}
	for _, file := range bad {
		runs = append(runs, []string{"-f", file, "--classes", "testdata/classes.yaml", "--class", "dc1"})
	}
	verdicts := map[string]bool{}
	for _, args := range runs {
		code, out, errs := clitest.Invoke(t, "", append([]string{"check", "-o", "json"}, args...)...)
		value, err := jsonschema.UnmarshalJSON(strings.NewReader(out))
		if code > 1 || err != nil {
			t.Fatalf("%v: exit code %d, %v, %s", args, code, err, errs)
		}
		if err := schema.Validate(value); err != nil {
			t.Errorf("%v: %v", args, err)
		}
		for _, result := range value.(map[string]any)["results"].([]any) {
			verdicts[result.(map[string]any)["verdict"].(string)] = true
		}
	}
	for _, verdict := range []string{"Allowed", "Denied", "NotGoverned", "Unknown"} {
		if !verdicts[verdict] {
			t.Errorf("no run had the verdict %s", verdict)
		}
	}
	if err := schema.Validate(map[string]any{"results": []any{}}); err == nil {
		t.Error("the schema accepts a report without a summary")
	}
}
