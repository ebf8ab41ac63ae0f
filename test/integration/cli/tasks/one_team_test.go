package tasks_test

import (
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

func TestGuides_TryItOnOneTeam(t *testing.T) {
	t.Parallel()
	const page = "docs/install/server.md"
	cp := controlplane.ForTest(t, controlplane.Options{})
	admin := newShell(t, "").adminOf(installFromPage(t, cp, page))
	addNodes(t, cp, poolNodes("web"))
	admin.succeed(`for name in shop other; do kubectl create namespace $name; kubectl wait serviceaccount default -n $name --for=create --timeout=2m; done
		echo '{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: web}, spec: {nodeSelector: {pool: web},
		  tolerations: [{key: dedicated, value: web, effect: NoSchedule}]}}' | kubectl apply -f -`)
	expectPod := func(namespace, want string) {
		t.Helper()
		admin.expect("kubectl run probe -n "+namespace+" --image=nginx --annotations=affinity.cozystack.io/class=web --dry-run=server "+
			"-o 'jsonpath=pool={.spec.nodeSelector.pool}' 2>/dev/null || printf rejected", want)
	}

	_, label := splitAt(t, section(t, page, "## Try it on one team"), "[Install `affinityctl`]")
	admin.follow(label)
	expectPod("shop", "pool=web")
	expectPod("other", "pool=")
	admin.await("affinityctl status")

	// An outage stops only the labelled namespace.
	if err := cp.Kill(platform.Server); err != nil {
		t.Fatal(err)
	}
	expectPod("shop", "rejected")
	expectPod("other", "pool=")
	admin.succeed(`echo '{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: agent}, spec: {selector: {matchLabels: {app: agent}},
		  template: {metadata: {labels: {app: agent}}, spec: {tolerations: [{operator: Exists}], containers: [{name: c, image: nginx}]}}}}' | kubectl apply -n other -f -
		kubectl rollout status daemonset agent -n other`)
	if err := cp.Restart(t.Context(), platform.Server); err != nil {
		t.Fatal(err)
	}

	// End the trial.
	admin.follow(section(t, classesGuide, "### Turn them on again"))
	admin.succeed("kubectl label namespace shop affinity.cozystack.io/enforce- affinity.cozystack.io/inject-")
	expectPod("shop", "pool=web")
	expectPod("other", "pool=web")
	admin.await("affinityctl status")
}
