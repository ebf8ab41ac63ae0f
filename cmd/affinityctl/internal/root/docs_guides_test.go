package root_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func readDocsPage(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestMaintenanceGuide_ListsEveryJSONField(t *testing.T) {
	t.Parallel()
	guide := readDocsPage(t, "guides/node-maintenance.md")
	for _, args := range [][]string{
		{"drain", "n1", "--snapshot", clitest.DrainSnapshot, "--limit", "cpu=1", "-o", "json"},
		{"maintain", "n1", "-f", clitest.RackSnapshot, "-o", "json"},
	} {
		_, out, stderr := clitest.Invoke(t, "", args...)
		var report map[string]any
		if err := json.Unmarshal([]byte(out), &report); err != nil {
			t.Fatalf("%s: %v: %s", args[0], err, stderr)
		}
		_, table, _ := strings.Cut(guide, "| `"+args[0]+"` field |")
		table, _, _ = strings.Cut(table, "\n\n")
		for field := range report {
			if !strings.Contains(table, "`"+field+"`") {
				t.Errorf("the guide does not list the field %s of %s", field, args[0])
			}
		}
	}
}

// SARIF output links each result to an anchor made of its code and reason.
func TestMessageReference_HasAnchorsForCRDViolations(t *testing.T) {
	t.Parallel()
	page := readDocsPage(t, "reference/messages.md")
	for reason, object := range map[string]string{
		"ClassMalformed":     `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"dc1"},"spec":{}}`,
		"ExemptionMalformed": `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityExemption","metadata":{"name":"importers"},"spec":{"usernames":["*"],"reason":"r"}}`,
		"TenantMalformed":    `{"apiVersion":"apps.cozystack.io/v1alpha1","kind":"Tenant","metadata":{"name":"web-shop","namespace":"tenant-root"}}`,
	} {
		_, out, _ := clitest.Invoke(t, object, "check", "-f", "-", "-o", "json")
		var report check.Report
		if err := json.Unmarshal([]byte(out), &report); err != nil || len(report.Results) != 1 {
			t.Fatalf("%v: %s", err, out)
		}
		result := report.Results[0]
		if string(result.Reason) != reason {
			t.Errorf("got the reason %s, want %s", result.Reason, reason)
		}
		if anchor := fmt.Sprintf(`<a id="%d-%s">`, result.Code, strings.ToLower(reason)); !strings.Contains(page, anchor) {
			t.Errorf("docs/reference/messages.md lacks %s", anchor)
		}
	}
}
