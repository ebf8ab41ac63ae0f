package cmd_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestPlacements_Table(t *testing.T) {
	t.Parallel()
	code, out, errs := clitest.Invoke(t, "", "placements", "-n", "shop", "--kubeconfig", clitest.Serve(t, clitest.RecordsSnapshot).Kubeconfig(t, ""))
	out = regexp.MustCompile(`(?m)(% +)[0-9a-z]+$`).ReplaceAllString(out, "${1}AGE")
	want := `POD         NODE    AFFINITY  CANDIDATES  ODDS  AGE
shop/web-1  node-a  Honoured  3 of 3      100%  AGE
  neighbours +1 there, +0 at worst
shop/plain  node-b  NotAsked  3 of 3      50%   AGE
shop/api-1  node-c  CouldNot  2 of 3      25%   AGE
  node-a would rank above all: affine node not a candidate: dropped by resources; outside class dc1
3 Pods, 2 with binary affinity; Honoured 50%; CouldNot 50%
note: 2 Pods in the cluster were not recorded, because too many were bound at once
`
	if diff := cmp.Diff(want, out); code != 0 || errs != "" || diff != "" {
		t.Errorf("exit code %d, %s(-want +got):\n%s", code, errs, diff)
	}
}

func TestPlacements_FiltersAndErrors(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, args, says string
		code             int
	}{
		{"one release", "-n shop --release web", "1 Pods, 1 with", 0},
		{"one Pod", "pod/plain -n shop", "1 Pods, 0 with", 0},
		{"all namespaces", "-A", "4 Pods, 3 with", 0},
		{"namespace without records", "-n quiet", "No matching records found", 1},
		{"a release that is misspelt", "-n shop --release wbe", `no records for release "wbe"; there are records for: api, no release, web`, 2},
		{"unknown namespace", "-n shpo", "namespace shpo not found", 2},
		{"wrong server namespace", "-n shop --server-namespace quiet", "no records in namespace quiet", 1},
		{"two Pods", "a b -n shop", "accepts at most 1 arg", 2},
	} {
		t.Run(tt.name, func(t *testing.T) {
			args := append([]string{"placements", "--kubeconfig", clitest.Serve(t, clitest.RecordsSnapshot).Kubeconfig(t, "")}, strings.Fields(tt.args)...)
			if code, out, errs := clitest.Invoke(t, "", args...); code != tt.code || !strings.Contains(out+errs, tt.says) {
				t.Errorf("exit code %d: %s%s", code, out, errs)
			}
			args = append([]string{"placements", "--snapshot", clitest.RecordsSnapshot}, strings.Fields(tt.args)...)
			if code, out, errs := clitest.Invoke(t, "", args...); tt.code < 2 && (code != tt.code || !strings.Contains(out+errs, tt.says)) {
				t.Errorf("with --snapshot: exit code %d: %s%s", code, out, errs)
			}
		})
	}
	cluster := clitest.Serve(t, clitest.RecordsSnapshot)
	cluster.Forbid("configmaps")
	if code, out, errs := clitest.Invoke(t, "", "placements", "-n", "shop", "--kubeconfig", cluster.Kubeconfig(t, "")); code != 4 || out != "" || !strings.Contains(errs, "you may not read the records") {
		t.Errorf("ConfigMaps forbidden: exit code %d: %s%s", code, out, errs)
	}
}
