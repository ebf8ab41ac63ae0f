package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestAudit_UnscheduledPodKeepsItsConstraints(t *testing.T) {
	t.Parallel()
	const (
		inClass    = "affinity.cozystack.io/default-class: dc1"
		restricted = inClass + ", " + policy.AllowedClassesAnnotation + ": dc1"
	)
	old := waitingPod("", "{}", "")
	prefers := clitest.Class("soft", "nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: Exists}]}], "+
		"preferredNodeSelectorTerms: [{weight: 1, preference: {matchExpressions: [{key: zone, operator: In, values: [dc1]}]}}]")

	for name, test := range map[string]struct{ namespace, objects, failsOn string }{
		"it can leave the allowed classes":   {restricted, old, "warned"},
		"it waits for its claim":             {restricted, waitingPod("", "{}", clitest.MountsData), "warned"},
		"it can only leave its class":        {inClass, old, "outside"},
		"it can enter another allowed class": {inClass + ", " + policy.AllowedClassesAnnotation + ": 'dc1,dc2'", old, "outside"},
		"it was just created":                {restricted, waitingPod("", "{}", "nodeSelector: {zone: dc1}"), ""},
		"it is gated":                        {restricted, waitingPod("", "{}", "schedulingGates: [{name: queue}]"), ""},
		"its volume keeps it inside":         {restricted, waitingPod("", "{}", clitest.MountsData) + "\n---\n" + clitest.VolumeIn("dc1"), ""},
		"its class only prefers nodes":       {"affinity.cozystack.io/default-class: soft", old + "\n---\n" + prefers, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			kubeconfig := clitest.ServeWithStorage(t, clitest.TwoZones(clitest.Injecting, test.namespace, test.objects)).Kubeconfig(t, "")

			for _, value := range []string{"warned", "outside"} {
				code, out, errs := clitest.Invoke(t, "", "audit", "-n", "shop", "--fail-on", value, "--kubeconfig", kubeconfig)
				if code > 1 || (code == 1) != (value == test.failsOn) {
					t.Errorf("audit --fail-on %s exits with status %d:\n%s%s", value, code, out, errs)
				}
			}

			code, out, errs := clitest.Invoke(t, "", "adopt", "shop", "--kubeconfig", kubeconfig)
			isReported := strings.Contains(out, "a Pending Pod keeps the constraints")
			shouldFail := test.failsOn == "warned" || name == "it is gated" // the removal of its gate is denied
			if isReported != (test.failsOn != "") || (code != 0) != shouldFail {
				t.Errorf("adopt exits with status %d:\n%s%s", code, out, errs)
			}
		})
	}
}
