package clusterwide_test

import (
	"regexp"
	"testing"
)

// checkKeptOff follows the advice for a helper that selects the reserved node by its host name, until the helper runs.
func (c cluster) checkKeptOff(t *testing.T) {
	const (
		why     = "affinityctl why -n helpers deployment/mover"
		denials = "affinityctl denials -n helpers -o json"
		grant   = `kubectl patch affinityclass gpu --type=merge -p {"spec":{"exclusive":{"namespaces":["helpers"]}}}`
		revoke  = `kubectl patch affinityclass gpu --type=merge -p {"spec":{"exclusive":{"namespaces":null}}}`
		warning = `kept off the reserved nodes of class "gpu".* add helpers to spec.exclusive.namespaces of gpu`
	)
	c.createNamespace(t, "helpers", "")
	mover := workload("Deployment", "helpers", "mover", toleratesGPU+onlyHosts("gpu"))

	c.expect(t, 0, "avoids the reserved nodes of gpu.*"+warning, mover, c.checkCommand(t, "--platform-all=warn --platform-inject"))
	c.expect(t, 0, "^Warning: .*"+warning+".*created$", mover, create)
	c.await(t, 0, `"ClassReserved".*"verdict": "Warned", "state": "Current"`, "", denials)
	c.await(t, 0, "Unschedulable", "", "kubectl get pods -n helpers -o yaml")
	c.expect(t, 0, warning, "", why)

	// The Pod keeps its exclusion after the grant.
	c.expect(t, 0, "patched", "", grant)
	c.expect(t, 0, `"state": "Current"`, "", denials)
	_, report := c.run(t, "", why+" -o json")
	command := regexp.MustCompile(`"command": "(kubectl delete [^"]*)"`).FindStringSubmatch(report)
	if command == nil {
		t.Fatalf("why does not say to delete the Pod: %s", report)
	}

	c.expect(t, 0, "deleted", "", command[1])
	c.awaitNodes(t, "helpers", "mover", "gpu")
	c.await(t, 0, `"state": "Resolved"`, "", denials)

	c.expect(t, 0, "deleted", "", "kubectl delete -n helpers deployment/mover")
	c.awaitNodes(t, "helpers", "mover")
	c.expect(t, 0, "patched", "", revoke)
}
