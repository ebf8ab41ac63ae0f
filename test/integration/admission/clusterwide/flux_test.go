package clusterwide_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

func ingressRelease(target, image string) string {
	return fmt.Sprintf(`{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease,
metadata: {namespace: flux, name: ingress, annotations: {affinity.cozystack.io/class: gpu}},
spec: {interval: 1h, targetNamespace: %s, install: {createNamespace: true}, driftDetection: {mode: enabled}, values: {image: %s},
  chart: {spec: {chart: ingress, sourceRef: {kind: HelmRepository, name: charts}}}}}`, target, image)
}

// reconcileIngress does what flux reconcile does, and waits for helm-controller.
func (c cluster) reconcileIngress(t *testing.T, force bool) {
	t.Helper()
	token := strconv.FormatInt(time.Now().UnixNano(), 10)
	command := "kubectl annotate --overwrite -n flux helmrelease/ingress reconcile.fluxcd.io/requestedAt=" + token
	if force {
		command += " reconcile.fluxcd.io/forceAt=" + token
	}
	c.expect(t, 0, "annotated", "", command)
	c.await(t, 0, token, "", "kubectl get -n flux helmrelease/ingress -o jsonpath={.status.lastHandledReconcileAt}")
}

// The real helm-controller runs a DaemonSet on a tainted pool, which it reaches only with the injected toleration.
func TestFlux_InjectedDaemonSetKeepsItsPods(t *testing.T) {
	const (
		ready     = `kubectl get -n flux helmrelease/ingress -o jsonpath={.status.conditions[?(@.type=="Ready")].message}`
		daemonSet = "kubectl get -n edge daemonset/ingress -o jsonpath={.metadata.generation},{.spec.template.spec.containers[0].image},{.spec.template.spec.tolerations[*].key}"
		events    = "kubectl get events -n flux"
	)
	c := start(t)
	objects.Must(t, charts.Run(t.Context(), c.ControlPlane, "test/integration/admission/clusterwide/testdata/charts"))
	c.createNamespace(t, "flux", "")
	c.expect(t, 0, "patched", "", `kubectl patch affinityclass gpu --type=merge -p {"spec":{"exclusive":{"namespaces":["edge"]}}}`)

	// The namespace that Helm will create needs the grant, and has injection.
	c.await(t, 1, "reserved for other namespaces", ingressRelease("other", "first"), dryRun)
	c.expect(t, 1, "reserved for other namespaces", ingressRelease("other", "first"), "affinityctl impact -n flux -f -")
	c.checkUnreadTarget(t)
	c.expect(t, 0, "applied", ingressRelease("edge", "first"), serverSideApply)
	c.await(t, 0, "install succeeded", "", ready)
	c.awaitNodes(t, "edge", "ingress", "gpu")

	// The injection is no drift, and a correction keeps it.
	c.reconcileIngress(t, false)
	c.expect(t, 0, "NoDriftDetected", "", "kubectl get -n flux helmrelease/ingress -o jsonpath={.status.conditions}")
	c.expect(t, 0, "^1,first,own gpu$", "", daemonSet)
	c.expect(t, 0, "updated", "", "kubectl set image -n edge daemonset/ingress main=drifted")
	c.reconcileIngress(t, false)
	c.expect(t, 0, "^3,first,own gpu$", "", daemonSet)
	c.expect(t, 0, "rolled out", "", "kubectl rollout status -n edge daemonset/ingress --timeout=90s")

	// During an outage, both drift detection and an upgrade are rejected.
	objects.Must(t, c.ControlPlane.Kill(platform.Server))
	c.reconcileIngress(t, false)
	c.expect(t, 0, guardRejects, "", ready)
	c.expect(t, 0, "patched", "", `kubectl patch -n flux helmrelease/ingress --type=merge -p {"spec":{"values":{"image":"second"}}}`)
	c.await(t, 0, "UpgradeFailed.*"+guardRejects, "", events)
	c.expect(t, 0, "^3,first,own gpu$", "", daemonSet)
	c.awaitNodes(t, "edge", "ingress", "gpu")

	// The runbook's forced reconciliation completes the upgrade.
	objects.Must(t, c.ControlPlane.Restart(t.Context(), platform.Server))
	c.reconcileIngress(t, true)
	c.await(t, 0, "upgrade succeeded", "", ready)
	c.expect(t, 0, "^4,second,own gpu$", "", daemonSet)
	c.awaitNodes(t, "edge", "ingress", "gpu")
}

// checkUnreadTarget checks that impact does not take a Namespace that its user may not read for a missing one.
func (c cluster) checkUnreadTarget(t *testing.T) {
	c.createNamespace(t, "granted", "annotations: {affinity.cozystack.io/allowed-classes: gpu}")
	c.expect(t, 0, "created", "", "kubectl create rolebinding ci -n flux --clusterrole=cluster-admin --user=ci")
	c.expect(t, 0, "created", "", "kubectl create clusterrole ci --verb=get,list --resource=nodes,affinityclasses,affinityexemptions")
	c.expect(t, 0, "created", "", "kubectl create clusterrolebinding ci --clusterrole=ci --user=ci")

	release := ingressRelease("granted", "first")
	c.await(t, 0, "created", release, dryRun+" --as=ci")
	c.expect(t, 1, "cannot determine whether HelmRelease flux/ingress is admitted", release, "affinityctl impact -n flux -f - --as=ci")
}
