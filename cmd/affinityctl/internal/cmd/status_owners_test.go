package cmd_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/status"
)

// The server of these scenarios may read only the built-in workloads.
func TestStatus_UnreadableOwner(t *testing.T) {
	t.Parallel()
	const (
		restricted = "labels: {affinity.cozystack.io/enforce: deny}, annotations: {affinity.cozystack.io/allowed-classes: dc1}"
		warns      = "labels: {affinity.cozystack.io/enforce: warn}, annotations: {affinity.cozystack.io/default-class: dc1}"
	)
	database := func(metadata, pod string) string {
		return clitest.Object("postgresql.cnpg.io/v1", "Cluster", "db", metadata, "spec: {affinity: {"+pod+"}}") + "\n---\n" +
			clitest.Object("v1", "Pod", "db-1", clitest.OwnedBy("postgresql.cnpg.io/v1", "Cluster", "db"), "spec: {nodeName: n1, containers: [{name: a}], "+pod+"}")
	}
	const inClass = "nodeSelector: {zone: dc1}"
	for name, tt := range map[string]struct {
		scenario
		want status.Result
		code int
	}{
		"it names no class":              {scenario{add: database("", inClass)}, status.Note, 0},
		"it names no class in warn mode": {scenario{add: database("", inClass), replace: []string{restricted, warns}}, status.Note, 0},
		"the user may not read it":       {scenario{add: database("", inClass), forbid: []string{"clusters"}}, status.NotChecked, 0},
		"its Pod violates the default":   {scenario{add: database("", ""), replace: []string{restricted, warns}}, status.Warning, 0},
		"its Pod is denied":              {scenario{add: database("", "")}, status.Problem, 1},
		"it names a class":               {scenario{add: database("annotations: {affinity.cozystack.io/class: dc1}", inClass)}, status.Problem, 1},
		"its release has a class":        {scenario{add: database(clitest.InRelease, inClass) + "\n---\n" + clitest.Release("dc1", "", clitest.Ready)}, status.Problem, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report, code := run(t, "", "--kubeconfig", tt.serve(t))
			var got []string
			for _, finding := range findings(t, report) {
				if strings.HasPrefix(finding, "owners ") {
					got = append(got, finding)
				}
			}
			if diff := cmp.Diff([]string{"owners " + string(tt.want) + " OwnerForbidden"}, got); diff != "" || code != tt.code {
				t.Errorf("exit code %d, want %d (-want +got):\n%s%+v", code, tt.code, diff, report.Checks)
			}
			if (report.Result == status.OK) != (tt.want == status.Note) {
				t.Errorf("the result is %s: %+v", report.Result, report.Checks)
			}
		})
	}
}
