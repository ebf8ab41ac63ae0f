package envtest

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// The users of a parent tenant write their child's values, and here they ask for audit.
func TestTenantChart_ModeIsAtLeastAsStrictAsParent(t *testing.T) {
	helm, err := controlplane.Binary("helm")
	if err != nil {
		t.Fatal(err)
	}
	for mode, want := range map[string]string{"audit": "audit", "warn": "warn", "deny": "deny", "warm": "deny", "": "deny"} {
		parent, labels := "tenant-parent"+mode, map[string]string{}
		if mode != "" {
			labels[policy.EnforceLabel] = mode
		}
		// The API server may still enforce an earlier test's policy against invalid modes.
		harness.Eventually(t, func() error { return cp.CreateNamespace(t.Context(), parent, labels) })
		out, err := exec.CommandContext(t.Context(), helm, "template", "tenant-child", "../../../../charts/tenant", "--namespace", parent,
			"--set", "enforce=audit", "--dry-run=server", "--kubeconfig", cp.Kubeconfig()).CombinedOutput()
		if err != nil || !strings.Contains(string(out), policy.EnforceLabel+": "+want) {
			t.Errorf("below %q, want %s: %v\n%s", mode, want, err, out)
		}
	}
}
