package main

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// released is a small project with every surface. It stands in for a release.
var released = map[string]string{
	"affinityclass/shapes/shapes.go": `package shapes
import (
	"io"
	"github.com/cozystack/affinityclass/affinityclass/shapes/internal/store"
)
type Reader struct{ Name string }
func (r *Reader) Read(io.Reader) error { return nil }
type Work[T any] struct{ Do func() T }
func Run[T any](Work[T]) {}
type Snapshot struct{ *store.Store }
type Request = store.Request
func Dropped() {}
const Limit = 16
const Advice = "old advice"
`,
	"affinityclass/shapes/internal/store/store.go": `package store
type Store struct{ Slots []int }
func (s *Store) SetNode(name string) {}
type Request struct{ Owner string }
`,
	"lineage/lineage.go": "package lineage\n",
	"config/crd/crd.go":  "package crd\n",
	"webhook/webhook.go": `package webhook
import "github.com/cozystack/affinityclass/affinityclass/shapes"
func Open() *shapes.Reader { return nil }
type report struct {
	Verdict string ` + "`json:\"verdict\"`" + `
	Code    int    ` + "`json:\"code\"`" + `
}
const reasonBroken = "ContractBroken"
var names = []string{"affinity_review_total", "/validate-pod", "affinity.cozystack.io/enforce"}
`,
	"webhook/probes.go": `package webhook
type manager interface {
	AddHealthzCheck(string, func())
	AddReadyzCheck(string, func())
}
func addProbes(m manager) {
	for name, check := range map[string]func(){"caches": nil, "listener": nil} {
		m.AddReadyzCheck(name, check)
	}
	m.AddHealthzCheck("alive", nil)
}
`,
	"cmd/ctl/main.go": `package main
import "github.com/spf13/cobra"
func main() {
	run := func(*cobra.Command, []string) {}
	root, check := &cobra.Command{Use: "ctl"}, &cobra.Command{Use: "check", Run: run}
	check.Flags().Bool("strict", false, "")
	check.Flags().StringP("output", "o", "", "")
	root.AddCommand(check, &cobra.Command{Use: "why", Run: run})
	_ = root.Execute()
}
`,
	"charts/app/values.yaml":            "server:\n  replicas: 2\n",
	"charts/app/values.schema.json":     `{"properties": {"mode": {"$ref": "#/$defs/mode"}}, "$defs": {"mode": {"enum": ["deny", "warn"]}}}`,
	"charts/app/templates/_helpers.tpl": `{{- define "app.name" }}app{{ end }}`,
	"config/crd/example.com_classes.yaml": `metadata: {name: classes.example.com}
spec:
  names: {kind: Class}
  versions:
    - name: v1
      schema:
        openAPIV3Schema:
          type: object
          properties:
            zone: {type: string, description: old text, maxLength: 63}
            action: {type: string, enum: [Deny, Warn]}
`,
}

// describeVariant describes the released project after replacing old with new strings in all
// its files and adding extra files.
func describeVariant(t *testing.T, extra map[string]string, oldnew ...string) map[string][]string {
	t.Helper()
	files := map[string]string{}
	for name, text := range released {
		files[name] = strings.NewReplacer(oldnew...).Replace(text)
	}
	maps.Copy(files, extra)
	for _, name := range []string{"go.mod", "go.sum"} {
		files[name] = string(readFile(t, filepath.Join("../../..", name)))
	}
	dir := t.TempDir()
	for name, text := range files {
		writeFile(t, filepath.Join(dir, name), text)
	}
	description, err := describeProject(dir)
	if err != nil {
		t.Fatal(err)
	}
	return description
}

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// wantProblems compares the reported problems, without their details, with want.
func wantProblems(t *testing.T, baseline string, current map[string][]string, want ...string) {
	t.Helper()
	problems, err := checkBaseline(baseline, current)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, problem := range problems {
		entry, _, _ := strings.Cut(problem, "\t")
		got = append(got, entry)
	}
	if diff := cmp.Diff(slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(got))); diff != "" {
		t.Errorf("problems (-want +got):\n%s\n%s", diff, strings.Join(problems, "\n"))
	}
}

func TestCheckBaseline(t *testing.T) {
	baseline := filepath.Join(t.TempDir(), "v1")
	original := describeVariant(t, nil)
	if err := writeBaseline(baseline, original); err != nil {
		t.Fatal(err)
	}

	t.Run("a break in each surface fails", func(t *testing.T) {
		current := describeVariant(t, nil,
			`check.Flags().Bool("strict", false, "")`, "",
			`"output", "o"`, `"output", ""`,
			`Use: "why"`, `Use: "explain"`,
			"func Dropped() {}", "",
			"Limit = 16", "Limit = 8",
			"Read(io.Reader)", "Read(io.Writer)",
			"SetNode(name string)", "SetNode(id int)",
			"Owner string", "",
			"Do func() T", "",
			`json:"code"`, `json:"status"`,
			"ContractBroken", "ClassViolated",
			"affinity_review_total", "affinity_reviews_total",
			"/validate-pod", "/validate",
			`"caches": nil, `, "",
			`AddHealthzCheck("alive"`, `AddReadyzCheck("alive"`,
			"cozystack.io/enforce", "cozystack.io/mode",
			"replicas", "count",
			`"deny", "warn"`, `"deny"`,
			"app.name", "app.title",
			"maxLength: 63", "maxLength: 32",
			"[Deny, Warn]", "[Deny]",
		)
		wantProblems(t, baseline, current,
			"commands: ctl check --strict",
			"commands: ctl check -o",
			"commands: ctl why", "commands: ctl why --help", "commands: ctl why -h",
			"go-api: Affinityclass_shapes_Dropped",
			"go-api: Affinityclass_shapes_Limit",
			"go-api: (*Affinityclass_shapes_Reader).Read",
			"go-api: Affinityclass_shapes_Snapshot.SetNode",
			"go-api: (*affinityclass_shapes_internal_store_Store).SetNode",
			"go-api: affinityclass_shapes_internal_store_Request.Owner",
			"go-api: Affinityclass_shapes_Work.Do",
			"json-keys: code verdict",
			"reasons: ContractBroken",
			"metrics: affinity_review_total",
			"http-paths: /validate-pod",
			"health-checks: /readyz/caches", "health-checks: /healthz/alive",
			"labels: affinity.cozystack.io/enforce",
			"chart-values: app values .server.replicas",
			`chart-values: app schema .mode = "warn"`,
			"chart-helpers: app.name",
			"crds: Class/v1.zone restricts maxLength 32",
			`crds: Class/v1.action allows "Warn"`,
		)
	})

	t.Run("moves, renames, additions and new prose pass", func(t *testing.T) {
		current := describeVariant(t, map[string]string{"affinityclass/moved/moved.go": `package moved
import "io"
type Decoder struct{ Name, Added string }
func (d *Decoder) Read(in io.Reader) error { return nil }
type Task[T any] struct{ Do func() T }
`},
			"\t\"io\"\n", "\t\"github.com/cozystack/affinityclass/affinityclass/moved\"\n",
			"type Reader struct{ Name string }", "type Reader = moved.Decoder",
			"func (r *Reader) Read(io.Reader) error { return nil }", "",
			"type Work[T any] struct{ Do func() T }", "type Work[T any] = moved.Task[T]",
			"affinityclass/shapes\"\nfunc Open() *shapes.Reader", "affinityclass/moved\"\nfunc Open() *moved.Decoder",
			"type Request struct", "type PodInfo struct",
			"store.Request", "store.PodInfo",
			"type report", "type result",
			"reasonBroken", "violationReason",
			"old advice", "new advice",
			"old text, maxLength: 63}", "new text}\n            added: {type: string, maxLength: 1}",
			"[Deny, Warn]", "[Deny, Warn, Audit]",
		)
		wantProblems(t, baseline, current)
	})

	t.Run("an accepted break passes until it is repaired", func(t *testing.T) {
		const entry = "metrics: affinity_review_total"
		writeFile(t, filepath.Join(baseline, acceptedFile), "# The reason.\n"+entry+"\n")
		current := maps.Clone(original)
		current["metrics"] = nil
		wantProblems(t, baseline, current)
		wantProblems(t, baseline, original, entry)
	})

	t.Run("a baseline cannot be overwritten", func(t *testing.T) {
		if err := writeBaseline(baseline, original); !os.IsExist(err) {
			t.Errorf("got %v, want an error because the baseline exists", err)
		}
	})
}

func TestReplaceBaseline_OnlyWhileCheckPasses(t *testing.T) {
	original := describeVariant(t, nil)
	tests := []struct {
		name, surface string
		lines         []string
		want          string // the baseline that is left
	}{
		{"an added metric", "metrics", append([]string{"affinity_added_total"}, original["metrics"]...), "v2"},
		{"a renamed metric", "metrics", []string{"affinity_renamed_total"}, "v1"},
		{"an unintended name", "go-api", append(slices.Clone(original["go-api"]), "const Lineage_Added = 1"), "v1"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			old := filepath.Join(baselineDir, "v1")
			if err := writeBaseline(old, original); err != nil {
				t.Fatal(err)
			}
			writeFile(t, intendedFile, "")
			current := maps.Clone(original)
			current[tt.surface] = tt.lines

			err := replaceBaseline(old, "v2", current)

			if wantErr := tt.want == "v1"; (err != nil) != wantErr {
				t.Errorf("got the error %v, want an error: %t", err, wantErr)
			}
			if got, err := findBaseline(); err != nil || filepath.Base(got) != tt.want {
				t.Errorf("got the baseline %q and the error %v, want only %s", got, err, tt.want)
			}
		})
	}
}
