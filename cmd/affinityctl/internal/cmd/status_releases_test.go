package cmd_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestStatus_ReleaseWithoutClass(t *testing.T) {
	t.Parallel()
	clitest.AssumeLabelledOnly(t)
	const tenant = "{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: a, namespace: tenant-root}, spec: {defaultAffinityClass: dc1}}"
	classless := clitest.Object("helm.toolkit.fluxcd.io/v2", "HelmRelease", "app", "", "spec: {}")
	member := clitest.StatefulSet(clitest.InRelease, "", "", "n1")
	annotated := clitest.StatefulSet(clitest.InRelease+", "+namesDC1, "", "", "n1")
	for name, tt := range map[string]struct {
		world  string
		listed bool
	}{
		"with injection":              {clitest.TwoZones(clitest.Injecting, "", tenant, classless, member), true},
		"without injection":           {clitest.TwoZones(clitest.Denying, "", tenant, classless, member), true},
		"the Tenant has no default":   {clitest.TwoZones(clitest.Injecting, "", strings.Replace(tenant, "defaultAffinityClass: dc1", "", 1), classless, member), false},
		"the Namespace has a default": {clitest.TwoZones(clitest.Injecting, defaultDC1, tenant, classless, member), false},
		"the release has a class":     {clitest.TwoZones(clitest.Injecting, "", tenant, clitest.Release("dc1", "", clitest.Ready), member), false},
		"its workload names a class":  {clitest.TwoZones(clitest.Injecting, "", tenant, classless, annotated), false},
		"it has no workload":          {clitest.TwoZones(clitest.Injecting, "", tenant, classless), false},
		"nothing is governed":         {clitest.TwoZones("", "", tenant, classless, member), false},
	} {
		report, _ := run(t, strings.ReplaceAll(tt.world, "shop", "tenant-a"), "--snapshot", "-")
		if got := findings(t, report); slices.Contains(got, "workloads Warning ReleaseWithoutClass") != tt.listed {
			t.Errorf("%s: got the findings %q", name, got)
		}
	}
}
