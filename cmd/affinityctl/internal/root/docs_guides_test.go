package root_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

func readDocsPage(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// The maintenance guide refers to the schemas for the meaning of each field.
func TestMaintenanceSchemas_DescribeEveryField(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"schemas/drain.json", "schemas/maintain.json"} {
		var schema struct {
			Properties map[string]struct{ Description string }
		}
		if err := json.Unmarshal([]byte(readDocsPage(t, name)), &schema); err != nil || len(schema.Properties) == 0 {
			t.Fatalf("%s has no fields: %v", name, err)
		}
		for field, property := range schema.Properties {
			if property.Description == "" {
				t.Errorf("%s does not describe the field %s", name, field)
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
