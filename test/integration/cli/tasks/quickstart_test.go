package tasks_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

const uninstallPage = "docs/install/server.md"

// Follows the quickstart, the pages that build on it, and the uninstall page on a real control plane.
// testdata/charts/podinfo stands in for the public chart.
func TestQuickstart_WorksOnControlPlane(t *testing.T) {
	t.Parallel()
	cp := controlplane.ForTest(t, controlplane.Options{})
	shell := newShell(t, "").adminOf(installFromPage(t, cp, quickstartPage))
	addNodes(t, cp, guideNodes(t))
	if err := charts.Run(t.Context(), cp, "test/integration/cli/tasks/testdata/charts"); err != nil {
		t.Fatal(err)
	}
	shell.follow(textFrom(t, quickstartPage, "## 2. "))

	// The quickstart ends by deleting its objects, which the other pages need.
	for _, step := range []string{"## 2. ", "## 3. "} {
		shell.follow(section(t, quickstartPage, step))
	}
	shell.follow(readPage(t, walkthroughs+"move.md"))

	// The snapshot that the help describes must carry the server's settings, which govern the namespace default.
	shell.succeed(`affinityctl help snapshots | sed -n '/^  {/,/^  }/p' | sh -e`)
	shell.succeed("grep -q allMode snapshot.json")
	shell.expect(`affinityctl namespaces --snapshot snapshot.json | awk '$1 == "default" {print $2}'`, "standard\n")

	// The uninstall needs a release with a delivered class.
	shell.follow(section(t, chartsGuide, "## Deny a chart that forgot its selector"))
	shell.follow(readPage(t, walkthroughs+"flux.md"))
	shell.expect(`kubectl get pods -n shop -o 'jsonpath={.items[*].spec.nodeName}' | cut -d- -f1`, "dc1\n")
	shell.await(`test -n "$(kubectl get affinityclass dc1 -o 'jsonpath={.metadata.finalizers}')"`)

	check, _ := splitAt(t, section(t, uninstallPage, "### 1. Find"), "The server never changes")
	shell.fixArmWorkloads(fencedBlock.FindStringSubmatch(check)[2])
	shell.follow(check)

	// This stands in for helm uninstall. The other steps must work without the server.
	if err := cp.Kill(platform.Server); err != nil {
		t.Fatal(err)
	}
	shell.succeed("kubectl delete validatingwebhookconfiguration,mutatingwebhookconfiguration --all")
	shell.succeed("kubectl delete validatingadmissionpolicybinding -l webhook.affinity.cozystack.io/role=enforcement")
	shell.succeed("kubectl delete configmap affinity-webhook-settings -n kube-public")
	undo, cleanUp := splitAt(t, section(t, uninstallPage, "### 3. "), "### 4. ")
	if output := shell.succeed(fencedBlock.FindStringSubmatch(undo)[2]); strings.Contains(strings.ToLower(output), "warning") {
		t.Errorf("step 3 of the uninstall prints a warning:\n%s", output)
	}
	shell.expect("kubectl get deployment podinfo -n shop -o 'jsonpath={.spec.template.spec.nodeSelector}'", "")
	shell.follow(cleanUp)
	shell.expect("kubectl get crd -o name | grep cozystack.io", "")
	shell.succeed("kubectl rollout restart -n arm -f arm/")
	shell.syncArmWorkloads()
}
