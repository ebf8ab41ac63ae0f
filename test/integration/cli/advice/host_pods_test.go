package advice_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

const mountsHost = "volumes: [{name: host, hostPath: {path: /opt}}]"

// exempt exempts the Pods that a user creates in the namespace.
func (n *namespace) exempt(username string) {
	const exemption = "{apiVersion: cozystack.io/v1alpha1, kind: AffinityExemption, metadata: {name: $NS}, spec: {usernames: [%q], namespaces: [$NS], reason: test}}"
	n.run(admin, applyCommand, fmt.Sprintf(exemption, username))
}

func checkNodeAgentKeepsItsNodes(t *testing.T) {
	n := newNamespace(t, "node-agent")
	n.run(admin, applyCommand, daemonSet("", mountsHost, toleratesVault))
	n.awaitRunning("app", "dc1 dc2 vault")
	n.checkStops("affinityctl adopt $NS --apply", "excludedNamespaces", "audit")
	fixes := n.awaitFinding("ForeignPod", "vault").Fixes
	if len(fixes) < 2 || fixes[0].Kind != "Inspect" || fixes[1].Kind != "Exempt" || fixes[0].Command+fixes[0].Patch+fixes[1].Command != "" {
		t.Fatalf("want a question and then an exemption, both without a command, got %+v", fixes)
	}

	n.exempt("system:serviceaccount:kube-system:daemon-set-controller")
	n.checkStops("affinityctl adopt $NS --apply", "--force", "warn")
	n.run(admin, "affinityctl adopt $NS --apply --force", "")
	n.awaitFinding("BlocksRecovery", "node agent")
	harness.Holds(t, "the webhook is called", func() bool { return !n.reaches("vault") })
	n.restart("app")
	n.awaitRunning("app", "dc1 dc2 vault")
}

func TestPinnedHelper_DenialIsReported(t *testing.T) {
	n := newNamespace(t, "pinned-helper")
	n.configure("")
	const create = "kubectl create --validate=false -n $NS -f -"
	helpers := []string{
		pod("", "nodeName: vault", mountsHost),
		strings.Replace(pod("", "nodeName: vault", "tolerations: [{operator: Exists}]"), "name: app", "generateName: helper-", 1),
	}
	for _, helper := range helpers {
		_, err := shell(t.Context(), user, n.name, create, helper)
		if err == nil || !strings.Contains(err.Error(), "AffinityExemption") {
			t.Fatalf("want a denial that advises an exemption, got %v", err)
		}
	}
	found := n.awaitFinding("PodsDenied", "helper-*")
	out, err := shell(t.Context(), admin, n.name, found.Fixes[0].Command, "")
	if err != nil || !strings.Contains(string(out), "Pod/app") || !strings.Contains(string(out), "Pod/helper-*") {
		t.Errorf("%s does not list both Pods: %s%v", found.Fixes[0].Command, out, err)
	}

	n.exempt(user)
	for _, helper := range helpers {
		n.run(user, create, helper)
	}
	n.awaitRunning("app", "vault vault")
}
