package cmd_test

import (
	"fmt"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
)

func TestImpact_ApplicationThroughItsRelease(t *testing.T) {
	t.Parallel()
	// Only its labels link the release to the application. The application was applied with a class.
	release := clitest.Object("helm.toolkit.fluxcd.io/v2", "HelmRelease", "app", `labels: {apps.cozystack.io/affinity-class: dc2,
  apps.cozystack.io/application.group: apps.cozystack.io, apps.cozystack.io/application.kind: Postgres, apps.cozystack.io/application.name: orders},
  annotations: {affinity.cozystack.io/class-source: explicit, apps.cozystack.io-kubectl.kubernetes.io/last-applied-configuration: '{"spec":{"affinityClass":"dc2"}}'}`,
		"spec: {values: {affinityClass: dc2}}, status: {conditions: [{type: Ready, status: 'True'}]}")
	member := clitest.StatefulSet(clitest.InRelease, "", inDC2+", "+clitest.MountsData, "n2")
	world := clitest.TwoZones(clitest.Injecting, defaultDC1, release, member, clitest.VolumeIn("dc2"))

	for _, tt := range []struct {
		name, application, spec string
		code, rejected          int
		strandsPod, unrendered  bool
	}{
		{"another class", "orders", "spec: {affinityClass: dc1}", 1, 0, true, false},
		{"the same class", "orders", "spec: {affinityClass: dc2}", 0, 0, false, false},
		{"the same class and a new value", "orders", "spec: {affinityClass: dc2, replicas: 3}", 1, 0, false, true},
		{"a removed class gives the default", "orders", "spec: {replicas: 3}", 1, 0, true, true},
		{"a missing class", "orders", "spec: {affinityClass: dc9}", 1, 1, false, false},
		{"a new application", "new", "spec: {affinityClass: dc1}", 1, 0, false, true},
		{"a new application without a spec", "new", "", 1, 0, false, true},
		{"a new application with a missing class", "new", "spec: {affinityClass: dc9}", 1, 1, false, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			change := fmt.Sprintf("{apiVersion: apps.cozystack.io/v1alpha1, kind: Postgres, metadata: {name: %s, namespace: shop}, %s}", tt.application, tt.spec)
			for _, from := range [][]string{{"--snapshot", clitest.WriteFile(t, world)}, {"--kubeconfig", clitest.ServeWithStorage(t, world).Kubeconfig(t, "")}} {
				var report scan.ImpactReport
				code := clitest.InvokeJSON(t, change, &report, append([]string{"impact", "-f", "-"}, from...)...)
				strandsPod := false
				for _, c := range report.Changes {
					strandsPod = strandsPod || c.Object.Name == "db-0" && c.After.Pending != ""
				}
				if code != tt.code || len(report.Rejected) != tt.rejected || strandsPod != tt.strandsPod || (len(report.Notes) > 0) != tt.unrendered {
					t.Errorf("%s: exit code %d: %+v", from[0], code, report)
				}
			}
		})
	}
}
