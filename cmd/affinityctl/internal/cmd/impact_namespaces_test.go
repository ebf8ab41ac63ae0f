package cmd_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
)

// namespaceWith returns the Namespace team. settings has pairs such as "enforce=deny default-class=dc1".
func namespaceWith(settings, metadata string) string {
	var labels, annotations string
	for setting := range strings.FieldsSeq(settings) {
		key, value, _ := strings.Cut(setting, "=")
		field := "affinity.cozystack.io/" + key + ": '" + value + "', "
		if key == "enforce" || key == "inject" {
			labels += field
		} else {
			annotations += field
		}
	}
	return "{apiVersion: v1, kind: Namespace, metadata: {name: team, labels: {" + labels + "}, annotations: {" + annotations + "}, " + metadata + "}}"
}

// The results are those of Kubernetes 1.37 with the chart's admission policies. A stored value can be invalid if it is
// older than they are.
func TestImpact_RejectsNamespacesLikeTheAdmissionPolicy(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		stored, written string
		isRejected      bool
	}{
		{"", "enforce=strict", true},
		{"", "enforce=", true},
		{"", "inject=True", true},
		{"", "default-class=DC1", true},
		{"", "allowed-classes=dc1;dc2", true},
		{"", "allowed-classes=" + strings.Repeat("dc1,", 257), true},
		{"default-class=dc1", "default-class=dc1 allowed-classes=dc2", true},
		{"default-class=dc1", "default-class=dc1 allowed-classes=", true},
		{"allowed-classes=dc1", "default-class=dc2 allowed-classes=dc1", true},
		{"enforce=strict", "enforce=stricter", true},
		{"default-class=dc2 allowed-classes=dc1", "default-class=dc2 allowed-classes=dc1,dc3", true},

		{"", "enforce=warn inject=false default-class=dc1 allowed-classes=dc1,,dc2", false},
		{"", "default-class= allowed-classes=dc1", false},
		{"", "default-class=missing", false},
		{"enforce=strict inject=True", "enforce=strict inject=True default-class=dc1", false},
		{"default-class=dc2 allowed-classes=dc1", "enforce=warn default-class=dc2 allowed-classes=dc1", false},
		{"default-class=DC1 allowed-classes=dc1", "default-class=DC1", false},
		{"allowed-classes=dc1,DC2", "default-class=dc1 allowed-classes=dc1,DC2", false},
	} {
		const replaces = "uid: team" // so the keys that it omits are removed
		snapshot := clitest.WriteFile(t, clitest.TwoZones(clitest.Injecting, "", namespaceWith(tt.stored, replaces)))
		code, out, errs := clitest.Invoke(t, namespaceWith(tt.written, replaces), "impact", "-f", "-", "--snapshot", snapshot, "-o", "json")

		var report scan.ImpactReport
		err := json.Unmarshal([]byte(out), &report)
		if err != nil || (len(report.Rejected) > 0) != tt.isRejected || tt.isRejected && code != 1 {
			t.Errorf("%q to %.80q: exit status %d and rejections %q, want rejected=%t: %s", tt.stored, tt.written, code, report.Rejected, tt.isRejected, errs)
		}
	}
}

func TestImpact_WarnsAboutAnUnlistedDefaultThatStays(t *testing.T) {
	t.Parallel()
	const unlisted = "default-class=dc2 allowed-classes=dc1"
	snapshot := clitest.WriteFile(t, clitest.TwoZones(clitest.Injecting, "", namespaceWith("enforce=warn "+unlisted, "")))

	_, out, errs := clitest.Invoke(t, namespaceWith("enforce=deny "+unlisted, ""), "impact", "-f", "-", "--snapshot", snapshot)
	if !strings.Contains(errs, `default class "dc2" of Namespace team has no effect`) {
		t.Errorf("no warning:\n%s%s", out, errs)
	}
}

func TestImpact_NamespaceMayKeepADefaultThatItNoLongerAllows(t *testing.T) {
	t.Parallel()
	snapshot := clitest.WriteFile(t, clitest.TwoZones(clitest.Injecting, "", namespaceWith("default-class=dc1 allowed-classes=dc1", "")))

	code, out, errs := clitest.Invoke(t, namespaceWith("allowed-classes=dc2", ""), "impact", "-f", "-", "--snapshot", snapshot)
	if code != 1 || !strings.Contains(out, "it must be in affinity.cozystack.io/allowed-classes") {
		t.Errorf("exit status %d, want 1 and the rejection:\n%s%s", code, out, errs)
	}
}
