package check_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/webhook/review"
)

// readPublishedSchema reads a third-party schema. See test/testdata/published/README.md for the sources.
func readPublishedSchema(t *testing.T, file string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../../../../test/testdata/published", file))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func assertMatchesSchema(t *testing.T, schema, text []byte) {
	t.Helper()
	rules, err := jsonschema.UnmarshalJSON(bytes.NewReader(schema))
	if err != nil {
		t.Fatal(err)
	}
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("schema.json", rules); err != nil {
		t.Fatal(err)
	}
	compiled, err := compiler.Compile("schema.json")
	if err != nil {
		t.Fatal(err)
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	if err := compiled.Validate(value); err != nil {
		t.Errorf("%v\n%s", err, text)
	}
}

func TestSARIF_MatchesPublishedSchema(t *testing.T) {
	var out bytes.Buffer
	if err := check.SARIF(&out, sampleReport()); err != nil {
		t.Fatal(err)
	}
	assertMatchesSchema(t, readPublishedSchema(t, "sarif-schema-2.1.0.json"), out.Bytes())
}

func TestPolicyReports_MatchCRD(t *testing.T) {
	text := readPublishedSchema(t, "wgpolicyk8s.io_policyreports.yaml")
	var crd struct {
		Spec struct {
			Versions []struct {
				Name   string
				Schema struct{ OpenAPIV3Schema map[string]any }
			}
		}
	}
	if err := yaml.Unmarshal(text, &crd); err != nil {
		t.Fatal(err)
	}
	version := crd.Spec.Versions[0]
	forbidUnknownFields(version.Schema.OpenAPIV3Schema)
	version.Schema.OpenAPIV3Schema["properties"].(map[string]any)["metadata"] = map[string]any{"type": "object"}
	schema, err := json.Marshal(version.Schema.OpenAPIV3Schema)
	if err != nil {
		t.Fatal(err)
	}
	for _, object := range samplePolicyReports(t) {
		if want := "wgpolicyk8s.io/" + version.Name; object["apiVersion"] != want {
			t.Errorf("a report of %s, want %s", object["apiVersion"], want)
		}
		text, err := json.Marshal(object)
		if err != nil {
			t.Fatal(err)
		}
		assertMatchesSchema(t, schema, text)
	}
}

// forbidUnknownFields makes the schema reject the fields that the API server would prune.
func forbidUnknownFields(schema map[string]any) {
	if _, ok := schema["properties"]; ok {
		schema["additionalProperties"] = false
	}
	for _, value := range schema {
		if below, ok := value.(map[string]any); ok {
			forbidUnknownFields(below)
		}
	}
}

// samplePolicyReports returns the reports of an audit that has one finding of each kind.
func samplePolicyReports(t *testing.T) []map[string]any {
	t.Helper()
	found := func(verdict review.Kind, outside bool) scan.Finding {
		return scan.Finding{Pod: "web-1", Node: "dc2-a", Verdict: verdict, Reason: review.ContractBroken, Outside: outside}
	}
	all := &scan.Report{Namespaces: []string{"clean", "free", "shop"}, Releases: []scan.Release{
		{Namespace: "free", Mode: policy.Deny, Findings: []scan.Finding{found(review.Unknown, false)}},
		{Namespace: "shop", Release: "shop/web", Class: "dc1", Findings: []scan.Finding{found(review.Denied, false), found(review.Warned, false)}},
		{Namespace: "shop", Release: "shop/db", Class: "dc1", Findings: []scan.Finding{found(review.Allowed, true)},
			Workloads: []scan.Workload{{Kind: "StatefulSet", Name: "db", Missing: 2, Verdict: review.Denied, Reason: review.ContractBroken}}},
		{Namespace: "shop", Release: "shop/far", Class: "dc9", Underived: "AffinityClass \"dc9\" not found", Lost: true},
	}}
	text, err := json.Marshal(all.PolicyReports("affinity", "affinityctl", time.Unix(1, 0)))
	var reports []map[string]any
	if err := errors.Join(err, json.Unmarshal(text, &reports)); err != nil {
		t.Fatal(err)
	}
	return reports
}

// Every finding must appear. A namespace without findings gets an empty report, which replaces the
// previous one.
func TestPolicyReports_IncludeEveryFinding(t *testing.T) {
	var got []string
	for _, report := range samplePolicyReports(t) {
		line := report["metadata"].(map[string]any)["namespace"].(string) + ":"
		for _, each := range report["results"].([]any) {
			result := each.(map[string]any)
			object := result["resources"].([]any)[0].(map[string]any)
			line += fmt.Sprintf(" %s %s/%s", result["result"], object["kind"], object["name"])
		}
		got = append(got, line)
	}
	want := []string{"clean:", "free: error Pod/web-1",
		"shop: fail Pod/web-1 warn Pod/web-1 fail Pod/web-1 fail StatefulSet/db fail HelmRelease/far"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
