package check_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
)

const (
	softNamespace = `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"default","labels":{"affinity.cozystack.io/enforce":"%"}}}`
	badPod        = `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{}}`
)

func TestCheck_NamespaceSetsMode(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		mode, verdict string
		code          int
	}{{"deny", "Denied", 1}, {"warn", "Warned", 0}, {"audit", "Allowed", 0}, {"other", "Denied", 1}} {
		in := strings.Replace(softNamespace, "%", tt.mode, 1) + "\n---\n" + badPod
		code, out, errs := clitest.Invoke(t, in, "check", "-f", "-", "--classes", "testdata/classes.yaml", "--class", "dc1")
		if code != tt.code || !strings.Contains(out, tt.verdict) || errs != "" {
			t.Errorf("%s: exit code %d, %s%s", tt.mode, code, out, errs)
		}
	}
}

// The API server validates these objects against their CRDs before it calls the webhook.
func TestCheck_ValidatesAgainstCRDs(t *testing.T) {
	t.Parallel()
	const (
		class     = `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"dc1"},"spec":{%}}`
		exemption = `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityExemption","metadata":{"name":"importers"},"spec":{"usernames":["importer"],%}}`
		tenant    = `{"apiVersion":"apps.cozystack.io/v1alpha1","kind":"Tenant","metadata":{"name":"acme","namespace":"tenant-root"},"spec":{%}}`
	)
	for _, tt := range []struct {
		name, object, spec, reason, message string
		code                                int
	}{
		{"a class", class, `"nodeSelector":{"zone":"dc1"}`, "ClassWellFormed", "", 0},
		{"a class without a selector", class, ``, "ClassMalformed", "spec: Required value: at least one of nodeSelector and nodeSelectorTerms is required", 422},
		{"a class with an invalid label value", class, `"nodeSelector":{"zone":"-"}`, "ClassMalformed", "spec.nodeSelector: Invalid value: every value must be a label value", 422},
		{"a class with an empty term", class, `"nodeSelectorTerms":[{}]`, "ClassMalformed", "spec.nodeSelectorTerms[0]: Required value", 422},
		{"an exemption without a reason", exemption, `"reason":" "`, "ExemptionMalformed", "spec.reason: Required value: a reason must be given", 422},
		{"an exemption with empty namespaces", exemption, `"reason":"r","namespaces":[]`, "ExemptionMalformed", "spec.namespaces: Invalid value", 422},
		{"a tenant", tenant, ``, "TenantSound", "", 0},
		{"a tenant with a duplicate class", tenant, `"allowedAffinityClasses":["dc1","dc1"]`, "TenantMalformed", "spec.allowedAffinityClasses[1]: Duplicate value", 422},
		{"a tenant with a wildcard", tenant, `"allowedAffinityClasses":["dc*"]`, "TenantMalformed", "every class must be the name of an AffinityClass", 422},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, strings.Replace(tt.object, "%", tt.spec, 1), "check", "-f", "-", "-o", "json")
			if code != min(tt.code, 1) || errs != "" {
				t.Fatalf("exit code %d, %s%s", code, out, errs)
			}
			var report check.Report
			if err := json.Unmarshal([]byte(out), &report); err != nil || len(report.Results) != 1 {
				t.Fatalf("%v: %s", err, out)
			}
			got := report.Results[0]
			if string(got.Reason) != tt.reason || int(got.Code) != tt.code || !strings.Contains(got.Message, tt.message) {
				t.Errorf("got %+v", got)
			}
		})
	}
}

func TestCheck_ExemptionDependsOnCreator(t *testing.T) {
	t.Parallel()
	const exemption = `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityExemption","metadata":{"name":"a"},"spec":{"usernames":["jane"],"reason":"x"}}`
	for _, tt := range []struct {
		creator string
		code    int
		want    scan.Verdicts
		message string
	}{
		{"", 1, scan.Verdicts{Unknown: 1}, "admitted only if jane creates it (AffinityExemption a)"},
		{"jane", 0, scan.Verdicts{Allowed: 1}, ""},
		{"joe", 1, scan.Verdicts{Denied: 1}, ""},
	} {
		code, out, _ := clitest.Invoke(t, exemption+"\n---\n"+badPod, "check", "-f", "-", "--classes", "testdata/classes.yaml", "--class", "dc1", "--creator", tt.creator, "-o", "json")
		if code != tt.code || decodeReport(t, out).Summary != tt.want || !strings.Contains(out, tt.message) {
			t.Errorf("created by %q: exit code %d, want %+v and %q in: %s", tt.creator, code, tt.want, tt.message, out)
		}
	}
}
