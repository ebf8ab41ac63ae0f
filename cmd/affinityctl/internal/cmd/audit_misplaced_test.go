package cmd_test

import (
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

func TestAudit_Placed(t *testing.T) {
	t.Parallel()
	cluster := apiserver.New(t, clitest.RelabelledNodes).Kubeconfig(t, "shop")
	for _, tt := range []struct {
		args []string
		code int
		file string
	}{{nil, 1, "audit-placed.txt"}, {[]string{"-A", "-o", "json", "--fail-on", "none"}, 0, "audit-placed.json"}} {
		code, out, errs := clitest.Invoke(t, "", append([]string{"audit", "--placed", "--kubeconfig", cluster}, tt.args...)...)
		if code != tt.code || errs != "" {
			t.Errorf("%v: exit code %d, stderr %q", tt.args, code, errs)
		}
		clitest.Golden(t, tt.file, out)
	}
}
