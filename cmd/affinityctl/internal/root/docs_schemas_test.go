package root_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/adopt"
	auditcmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/audit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/binary"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/classes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/denials"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/depends"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/drain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/impact"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/maintain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/placements"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/preview"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/replay"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/status"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/tenants"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/why"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/workloads"
)

const schemas = "../../docs/schemas"

// reports returns the type that each command prints with -o json, by the name of its schema. The schema of
// check is docs/check.schema.json, and has its own test.
func reports() map[string]any {
	return map[string]any{
		"preview": preview.Report{}, "nodes": nodes.Report{}, "lineage": lineagecmd.Report{},
		"why": why.Report{}, "audit": auditcmd.Report{}, "audit-placed": auditcmd.MisplacedReport{}, "adopt": adopt.Report{}, "impact": impact.Report{},
		"classes": classes.Report{}, "drain": drain.Report{}, "maintain": maintain.Report{}, "binary": binary.FindReport{}, "placements": placements.Report{}, "depends": depends.Report{}, "replay": replay.Report{},
		"releases": workloads.Report{}, "tenants": tenants.Report{}, "denials": denials.Report{}, "status": status.Report{},
	}
}

// To regenerate the schemas, run: go test ./cmd/affinityctl/internal/root -run Schema -update
func TestSchemas_MatchReportTypes(t *testing.T) {
	t.Parallel()
	for command, report := range reports() {
		t.Run(command, func(t *testing.T) {
			writer := &schemaWriter{defs: map[string]any{}, comments: comments{}}
			root := writer.object(reflect.TypeOf(report))
			root["$schema"] = "https://json-schema.org/draft/2020-12/schema"
			root["title"] = "affinityctl " + command + " -o json"
			if command == "releases" { // users refer to the schema by this name
				root["title"] = "affinityctl workloads -o json"
			}
			if command == "preview" {
				fields := writer.defs["preview.Stage"].(map[string]any)["properties"].(map[string]any)
				// An enum would reject the reports of a later release that adds a stage.
				fields["stage"].(map[string]any)["examples"] = stageNames(t)
			}
			root["$defs"] = writer.defs
			var text bytes.Buffer
			encoder := json.NewEncoder(&text)
			encoder.SetEscapeHTML(false)
			encoder.SetIndent("", "  ")
			if err := encoder.Encode(root); err != nil {
				t.Fatal(err)
			}
			file := filepath.Join(schemas, command+".json")
			if *clitest.Update {
				if err := os.MkdirAll(schemas, 0o750); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(file, text.Bytes(), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(string(want), text.String()); diff != "" {
				t.Errorf("%s (-) differs from the schema of the report type (+):\n%s", file, diff)
			}
		})
	}
}

// stageNames returns the names of a preview's filters, from the lists in the comment of their package.
func stageNames(t *testing.T) []string {
	t.Helper()
	comment, err := os.ReadFile("../../affinityclass/placement/internal/filter/doc.go")
	if err != nil {
		t.Fatal(err)
	}

	names := []string{"quota"} // the comment describes this stage after the lists
	for _, item := range regexp.MustCompile(`(?m)^// +- ([a-z_]+)(?: \(if needed\))?:`).FindAllSubmatch(comment, -1) {
		names = append(names, string(item[1]))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func TestSchemas_OneForEachReport(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob(filepath.Join(schemas, "*.json"))
	if err != nil || len(files) != len(reports()) {
		t.Errorf("%d schemas for %d commands: %v, %v", len(files), len(reports()), files, err)
	}
}

func TestSchemas_AcceptRealOutput(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, clitest.ShopSnapshot).Kubeconfig(t, "shop")
	for _, tt := range []struct {
		command string
		args    []string
	}{
		{"classes", []string{"-f", "testdata/cluster.yaml"}},
		{"nodes", []string{"--snapshot", clitest.PreviewSnapshot}},
		{"nodes", []string{"--snapshot", clitest.KaironSnapshot, "--requests"}},
		{"workloads", []string{"--snapshot", clitest.ShopSnapshot}},
		{"workloads", []string{"web", "-n", "shop", "--kubeconfig", cluster}},
		{"status", []string{"--snapshot", clitest.ShopSnapshot}},
		{"status", []string{"--kubeconfig", cluster}},
		{"classes", []string{"-n", "tenant-acme", "--kubeconfig", cluster}},
		{"tenants", []string{"-f", clitest.ShopSnapshot}},
		{"denials", []string{"-f", clitest.ShopSnapshot}},
		{"preview", []string{"-f", clitest.WebManifest, "-f", clitest.UnschedulableManifest, "--snapshot", clitest.PreviewSnapshot, "--explain"}},
		{"preview", []string{"-f", "testdata/preview/machine.yaml", "--snapshot", clitest.KaironSnapshot, "--replicas", "3"}},
		{"lineage", []string{"pod/web-7c-1", "--kubeconfig", cluster}},
		{"lineage", []string{"pod/orphan", "--kubeconfig", cluster}},
		{"why", []string{"pod/web-7c-1", "--kubeconfig", cluster}},
		{"why", []string{"pod/web-7c-3", "--kubeconfig", cluster}},
		{"why", []string{"-f", "testdata/world/new.yaml", "--kubeconfig", cluster}},
		{"drain", []string{"n1", "--snapshot", clitest.DrainSnapshot}},
		{"drain", []string{"n1", "--whole-node", "--snapshot", "testdata/drain/record.yaml"}},
		{"maintain", []string{"-l", "rack=r1", "-f", clitest.RackSnapshot}},
		{"maintain", []string{"n1", "n3", "-f", clitest.DrainSnapshot}},
		{"depends", []string{"deployment/cache", "--kubeconfig", clitest.Serve(t, clitest.DependentsSnapshot).Kubeconfig(t, "shop")}},
		{"replay", []string{clitest.WriteRecording(t)}},
		{"placements", []string{"-A", "--kubeconfig", clitest.Serve(t, clitest.RecordsSnapshot).Kubeconfig(t, "")}},
		{"audit", []string{"-A", "--kubeconfig", cluster}},
		{"audit", []string{"-n", "free", "--kubeconfig", cluster}},
		{"impact", []string{"-f", "testdata/world/change.yaml", "--kubeconfig", cluster}},
	} {
		t.Run(tt.command+" "+strings.Join(tt.args[:min(2, len(tt.args))], " "), func(t *testing.T) {
			_, out, errs := clitest.Invoke(t, "", append(append([]string{tt.command}, tt.args...), "-o", "json")...)
			if errs != "" {
				t.Fatal(errs)
			}
			for _, wrong := range violations(t, strings.Replace(tt.command, "workloads", "releases", 1), out) {
				t.Error(wrong)
			}
		})
	}
}

// A validator that finds nothing wrong would prove nothing.
func TestSchemas_RejectInvalidReports(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ name, command, report, wrong string }{
		{"a field that is missing", "lineage", `{"outcome":"Resolved","releases":[],"classes":[],"why":"","branches":[]}`, "object is missing"},
		{"an unknown field", "nodes", `{"nodes":[],"colour":"red"}`, "colour is not in the schema"},
		{"another type", "nodes", `{"nodes":[{"name":7,"ready":"True","schedulable":true,"taints":[],"addresses":[],"classes":[]}]}`, "name: 7 is not of type string"},
		{"null for a list", "nodes", `{"nodes":null}`, "nodes: <nil> is not of type array"},
		{"a fraction for a number", "audit", `{"summary":{"pods":1.5,"allowed":0,"denied":0,"warned":0,"notGoverned":0,"unknown":0,"outside":0},"releases":[]}`, "pods: 1.5 is not of type integer"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if found := fmt.Sprint(violations(t, tt.command, tt.report)); !strings.Contains(found, tt.wrong) {
				t.Errorf("found %s, not %q", found, tt.wrong)
			}
		})
	}
}
