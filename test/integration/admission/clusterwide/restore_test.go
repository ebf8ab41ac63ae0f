package clusterwide_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/platform"
)

const (
	// fromOldPool is the record of a Pod that ran in the class restored, which then selected pool=old.
	fromOldPool = `affinity.cozystack.io/injected: '{"classes":["restored"],"sources":{"restored":"annotation"},"nodeSelector":{"pool":"old"}}'`
	onOldPool   = "nodeSelector: {pool: old}, "
	// The claim is never bound, so a Pod with it stays Pending after it has lost its gate.
	withClaim = "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}], "
)

// restoredPod returns a Pod as Velero creates it.
func restoredPod(namespace, name, annotations, spec string) string {
	return withMetadata(pod(namespace, name, spec), fmt.Sprintf("labels: {app: %s, velero.io/restore-name: nightly}, annotations: {%s}", name, annotations))
}

func classOnPool(name, pool string) string {
	return fmt.Sprintf("{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: %s}, spec: {nodeSelector: {pool: %s}}}", name, pool)
}

// gatesAndPool returns the command that prints the gates of a Pod, and the pool that it selects.
func gatesAndPool(namespace, name string) string {
	return "kubectl get pod -n " + namespace + " " + name + " -o jsonpath=gates=<{.spec.schedulingGates[*].name}>,pool=<{.spec.nodeSelector.pool}>"
}

func TestRestore(t *testing.T) {
	c := start(t)
	t.Run("Pods wait for their class and its nodes", c.checkRestoredPodsWait)
	t.Run("a Pod with a claim waits instead of a denial", c.checkDeniedRestoreWaits)
	t.Run("only the server removes the gate", c.checkGateGuards)
}

func (c cluster) checkRestoredPodsWait(t *testing.T) {
	namespaces := map[string]string{"standard": "", "deny": "labels: {affinity.cozystack.io/enforce: deny}", "warn": "labels: {affinity.cozystack.io/enforce: warn}"}
	for namespace, metadata := range namespaces {
		c.createNamespace(t, namespace, metadata)
		c.expect(t, 0, `waits because class "restored" does not exist.*created`, restoredPod(namespace, "db", fromOldPool, onOldPool), create)
		c.expect(t, 0, "created", namingClass("restored", workload("ReplicaSet", namespace, "db", "")), create)
	}
	c.await(t, 0, `RestoreWaits pod/db .*class "restored" does not exist`, "", "kubectl get events -n deny")
	c.await(t, 1, "^Problems found: 1 workload cannot start restored Pods yet", "", "affinityctl status -n deny")

	c.expect(t, 0, "created", classOnPool("restored", "old"), clientSideApply)
	c.expect(t, 0, "created", withMetadata(workload("DaemonSet", "deny", "agent", ""),
		"labels: {velero.io/restore-name: nightly}, annotations: {affinity.cozystack.io/class: restored}"), create)
	c.await(t, 0, `class "restored" has no nodes`, "", "kubectl get events -n standard")
	_, report := c.run(t, "", "affinityctl why replicaset/db -n standard")
	if !strings.Contains(report, `restored Pods cannot start yet (RestoreWaits)`) || strings.Contains(report, "delete") || strings.Contains(report, "would be denied") {
		t.Errorf("why says: %s", report)
	}

	c.expect(t, 0, "configured", classOnPool("restored", "spare"), clientSideApply)
	for namespace := range namespaces {
		c.awaitNodes(t, namespace, "db", "spare")
		c.expect(t, 0, "gates=<>,pool=<spare>", "", gatesAndPool(namespace, "db"))
	}
	c.awaitNodes(t, "deny", "agent", "spare")
}

func (c cluster) checkDeniedRestoreWaits(t *testing.T) {
	c.createNamespace(t, "narrow", "labels: {affinity.cozystack.io/enforce: deny}, annotations: {affinity.cozystack.io/allowed-classes: general}")
	const namesSpare = "affinity.cozystack.io/class: spare"
	c.expect(t, 1, "denied the request", restoredPod("narrow", "web", namesSpare, ""), create)
	c.expect(t, 0, "waits because.*created", restoredPod("narrow", "db", namesSpare, withClaim), create)
	c.expect(t, 0, "waits because.*created", restoredPod("narrow", "renamed", namesSpare, withClaim), create)

	c.expect(t, 0, "annotated", "", "kubectl annotate --overwrite -n narrow pod renamed affinity.cozystack.io/class=general")
	c.await(t, 0, "gates=<>,pool=<general>", "", gatesAndPool("narrow", "renamed"))
	c.expect(t, 0, "gates=<affinity.cozystack.io/restore>", "", gatesAndPool("narrow", "db"))

	c.expect(t, 0, "annotated", "", "kubectl annotate --overwrite namespace narrow affinity.cozystack.io/allowed-classes=general,spare")
	c.await(t, 0, "gates=<>,pool=<spare>", "", gatesAndPool("narrow", "db"))
}

func (c cluster) checkGateGuards(t *testing.T) {
	c.createNamespace(t, "guarded", "labels: {affinity.cozystack.io/enforce: warn}")
	c.expect(t, 0, "created", restoredPod("guarded", "waits", "affinity.cozystack.io/class: none, "+fromOldPool, onOldPool+"schedulingGates: [{name: example.com/own}]"), create)
	c.expect(t, 0, "created", restoredPod("guarded", "runs", "", ""), create)

	const (
		patch       = "kubectl patch -n guarded --type=merge --dry-run=server pod "
		asServer    = " --as=system:serviceaccount:" + platform.Namespace + ":" + platform.Server
		ungated     = `"schedulingGates":[{"name":"example.com/own"}]`
		dropsLabel  = `{"metadata":{"labels":{"velero.io/restore-name":null}}}`
		dropsRecord = `{"metadata":{"annotations":{"affinity.cozystack.io/injected":null}}}`
	)
	for _, change := range []string{`{"spec":{` + ungated + `}}`, dropsLabel, dropsRecord, dropsLabel + " --subresource=status", dropsRecord + " --subresource=status"} {
		c.expect(t, 1, "only the affinity webhook may remove its gate", "", patch+"waits -p "+change)
	}
	c.expect(t, 0, "patched", "", patch+`waits -p {"metadata":{"labels":{"team":"a"}}}`)
	c.expect(t, 0, "patched", "", patch+"runs -p "+dropsLabel)

	c.expect(t, 0, "patched", "", patch+`waits -p {"spec":{`+ungated+`,"nodeSelector":{"disk":"ssd"}}}`+asServer)
	for _, change := range []string{
		`runs -p {"metadata":{"labels":{"apps.cozystack.io/affinity-class":"spare"}}}`,
		`waits -p {"spec":{"nodeSelector":{"disk":"ssd"}}}`,
		`waits -p {"spec":{"schedulingGates":null}}`,
		`waits -p {"spec":{` + ungated + `,"activeDeadlineSeconds":1}}`,
		`waits -p {"spec":{` + ungated + `},"metadata":{"labels":{"app":"other"}}}`,
		`waits -p {"spec":{` + ungated + `},"metadata":{"annotations":{"a":"b"}}}`,
		`waits -p {"spec":{` + ungated + `},"metadata":{"finalizers":["example.com/hold"]}}`,
	} {
		c.expect(t, 1, "affinity-webhook-restore-patch", "", patch+change+asServer)
	}
}
