package adoption_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/webhook/review"
)

const (
	databaseChart = "test/integration/prediction/adoption/testdata/database"
	namesDC1      = "annotations: {affinity.cozystack.io/class: dc1}"
	inDC1         = "nodeSelector: {" + zone + ": dc1}"
)

// deployDatabase installs a StatefulSet whose volume is in dc2.
func (n namespace) deployDatabase(class string) {
	n.t.Helper()
	n.apply(fmt.Sprintf(`apiVersion: v1
kind: PersistentVolume
metadata: {name: %s}
spec:
  storageClassName: manual
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  local: {path: /data}
  claimRef: {namespace: %[1]s, name: data-db-0}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: %s, operator: In, values: [dc2]}]}]}}`, n.name, zone))
	n.apply(release(databaseChart, class, "timeout: 2m"))
	n.awaitRelease("Ready")
	n.awaitPods("db-", "dc2")
}

func (n namespace) labels() string {
	return n.kubectl("", "get", "namespace", n.name, "-o", "jsonpath={.metadata.labels}")
}

func TestAdopt_DoesNotStrandDatabase(t *testing.T) {
	n := newUngovernedNamespace(t, "stranded")
	n.deployDatabase("dc1")
	var adoption struct{ Audit auditReport }
	if code := n.affinityctl("", &adoption, "adopt", "--apply"); code != 1 || adoption.Audit.ProblemCounts["VolumeOutsideClass"] != 1 || strings.Contains(n.labels(), "enforce") {
		t.Fatalf("adopt exits with %d and leaves the labels %s: %+v", code, n.labels(), adoption)
	}
	governed := "apiVersion: v1\nkind: Namespace\nmetadata: {name: stranded, labels: {affinity.cozystack.io/enforce: audit}}"
	if after, code := n.predict(governed, "Pod"); after.Pending == "" || code != 1 {
		t.Errorf("impact exits with %d and predicts %+v", code, after)
	}

	n.apply(governed) // the step that adopt refused
	n.awaitPods("db-", unschedulable)
	if problem := n.problem("VolumeOutsideClass", "pod/db-0"); !strings.Contains(problem.Message, "data-db-0") || !strings.Contains(problem.Message, zone+"=dc2") {
		t.Errorf("the message names no claim or zone: %s", problem.Message)
	}
}

func TestClassChange_StrandsVolume(t *testing.T) {
	n := newNamespace(t, "moved")
	n.deployDatabase("dc2")
	n.assertAuditPasses()
	moved := release(databaseChart, "dc1", "timeout: 5s")
	if after, code := n.predict(moved, "Pod"); after.Pending == "" || after.Class != "dc1" || code != 1 {
		t.Errorf("impact exits with %d and predicts %+v", code, after)
	}

	n.apply(moved)
	n.awaitPods("db-", unschedulable)
	n.awaitRelease("Ready=False")
	n.problem("VolumeOutsideClass", "helmrelease/app")
	n.problem("ClassChangeStuck", "helmrelease/app")
}

func TestClassChange_RolledBack(t *testing.T) {
	n := newNamespace(t, "rolled-back")
	n.apply(release("charts/examples/stateful", "dc2", "timeout: 2m, values: {replicas: 1}"))
	n.awaitRelease("Ready")
	moved := release("charts/examples/stateful", "dc1", "suspend: true, timeout: 2m, values: {replicas: 1}")
	n.apply(moved)
	if problem := n.problem("ClassChangeStuck", "pod/app-0"); !slices.Equal(problem.PreviousClasses, []string{"dc2"}) || len(problem.Objects) != 2 {
		t.Errorf("want the previous class, the release and its Pod: %+v", problem)
	}

	moved = release("charts/examples/stateful", "nowhere", "timeout: 5s, values: {replicas: 1}, upgrade: {remediation: {retries: 0, remediateLastFailure: true}}")
	if after, code := n.predict(moved, "Pod"); after.Pending == "" || code != 1 {
		t.Errorf("impact exits with %d and predicts %+v", code, after)
	}
	n.apply(moved)
	n.awaitPods("app-", unschedulable)
	n.kubectl("", "wait", "statefulset/app", "--for=jsonpath={.spec.template.spec.nodeSelector.topology\\.kubernetes\\.io/zone}=dc2", "--timeout=3m")
	n.kubectl("", "delete", "pod", "app-0") // a StatefulSet does not replace a Pending Pod after a rollback
	n.awaitPods("app-", "dc2")
	n.awaitRelease("Ready=False")
	if problem := n.problem("ClassChangeStuck", "helmrelease/app"); !slices.Contains(problem.PreviousClasses, "dc2") || len(problem.Objects) != 2 {
		t.Errorf("want the previous class, the release and its Pod: %+v", problem)
	}
}

func TestAdopt_InjectAndUndo(t *testing.T) {
	n := newUngovernedNamespace(t, "injected")
	n.apply(deployment(namesDC1, "", prefersDC2))
	n.awaitPods("web-", "dc2")
	n.problem("ClassIgnored", "deployment/web")
	var adoption struct {
		Mode      string
		Injecting bool
		Audit     auditReport
	}
	if code := n.affinityctl("", &adoption, "adopt", "--inject", "--apply"); code != 0 || adoption.Mode != "deny" || !adoption.Injecting || adoption.Audit.Summary.Outside != 1 {
		t.Fatalf("adopt exits with %d: %+v", code, adoption)
	}
	var explained struct {
		Items []struct{ Patch []review.PatchOp }
	}
	if code := n.affinityctl("", &explained, "why", "deployment/web"); code != 0 || fmt.Sprint(explained.Items[0].Patch[0].Value) != "map["+zone+":dc1]" {
		t.Errorf("why exits with %d: %+v", code, explained)
	}
	n.awaitDryRun(namesDC1, "", zone+": dc1")
	n.kubectl("", "delete", "pods", "--all")
	n.awaitPods("web-", "dc1")
	n.assertAuditPasses()

	var undone struct{ Blocking *auditReport }
	if code := n.affinityctl("", &undone, "adopt", "--undo", "--inject", "--apply"); code != 1 || undone.Blocking == nil || !strings.Contains(n.labels(), "io/inject") {
		t.Errorf("adopt --undo --inject exits with %d and leaves the labels %s", code, n.labels())
	}
	off := "apiVersion: v1\nkind: Namespace\nmetadata: {name: injected, labels: {affinity.cozystack.io/inject: 'false'}}"
	if after, code := n.predict(off, "Pod"); after.Verdict != review.Denied || code != 1 {
		t.Errorf("impact exits with %d and predicts %+v", code, after)
	}
	n.apply(off)
	n.awaitDryRun(namesDC1, "", "denied the request")
	n.kubectl("", "delete", "pods", "--all")
	n.awaitDenial("ReplicaSet")

	if code := n.affinityctl("", &undone, "adopt", "--undo", "--apply"); code != 0 || strings.Contains(n.labels(), "affinity.cozystack.io") {
		t.Errorf("adopt --undo exits with %d and leaves the labels %s", code, n.labels())
	}
	n.awaitPods("web-", "dc2")
}

// A Deployment whose new Pod never becomes available stands in for a paused canary.
func TestAudit_StableReplicaSetOfCanary(t *testing.T) {
	n := newNamespace(t, "canary")
	const strategy = "replicas: 3, strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}"
	n.apply(deployment("", strategy, prefersDC2))
	stable := n.awaitPods("web-", "dc2", "dc2", "dc2")
	n.apply(deployment(namesDC1, strategy+", minReadySeconds: 3600, progressDeadlineSeconds: 7200", inDC1))
	n.awaitPods("web-", "dc1", "dc2", "dc2", "dc2")
	n.kubectl("", "rollout", "pause", "deployment/web")
	var report auditReport
	if code := n.affinityctl("", &report, "audit"); code != 1 || report.Summary.Denied != 3 {
		t.Errorf("audit exits with %d and does not predict the denials: %+v", code, report)
	}

	n.awaitRecreationDenied(stable)
	n.awaitPods("web-", "dc1")
	set := stable[0][:strings.LastIndex(stable[0], "-")]
	n.kubectl("", "wait", "replicaset/"+set, "--for=jsonpath={.status.replicas}=0", "--timeout=3m")
	report = auditReport{}
	if code := n.affinityctl("", &report, "audit"); code != 1 || report.Summary.Missing != 3 || report.Releases[0].Workloads[0].Name != set {
		t.Errorf("audit exits with %d and does not report ReplicaSet %s: %+v", code, set, report)
	}
}

// awaitRecreationDenied deletes Pods once the server denies copies of them. It reads a changed
// annotation of their owner within seconds, not at once.
func (n namespace) awaitRecreationDenied(pods []string) {
	n.t.Helper()
	owners := n.kubectl("", "get", "pod", pods[0], "-o", "jsonpath={.metadata.ownerReferences}")
	n.awaitDryRun("ownerReferences: "+owners, "", "denied the request")
	n.kubectl("", append([]string{"delete", "pod"}, pods...)...)
	n.awaitDenial("ReplicaSet")
}

// The test creates the Deployment, in place of an operator that sets no owner references.
func TestAudit_ReleaseWithoutPods(t *testing.T) {
	n := newNamespace(t, "unlinked")
	n.apply(release("test/integration/prediction/adoption/testdata/settings", "dc1", ""))
	n.apply(deployment("", "", prefersDC2))
	n.awaitRelease("Ready")
	pods := n.awaitPods("web-", "dc2")
	problem := n.problem("NoPodInRelease", "helmrelease/app")
	for _, want := range []string{pods[0], "affinity.cozystack.io/default-class=dc1", "affinity.cozystack.io/inject=true"} {
		if !strings.Contains(fmt.Sprint(problem.Problem, problem.Fixes), want) {
			t.Errorf("no %s in %+v", want, problem)
		}
	}

	n.kubectl("", "annotate", "namespace", n.name, "affinity.cozystack.io/default-class=dc1")
	n.kubectl("", "label", "namespace", n.name, "affinity.cozystack.io/inject=true", "--overwrite")
	n.awaitDryRun("", "", zone+": dc1")
	n.kubectl("", "delete", "pods", "--all")
	n.awaitPods("web-", "dc1")
	n.assertAuditPasses()
}

func TestAudit_HookWithoutFluxLabel(t *testing.T) {
	n := newNamespace(t, "hooks")
	n.apply(release("test/integration/delivery/charts/testdata/hook", "dc1", "postRenderStrategy: nohooks"))
	n.awaitRelease("Ready")
	if selector := n.kubectl("", "get", "pods", "-o", "jsonpath={.items[0].kind}{.items[0].spec.nodeSelector}"); selector != "Pod" {
		t.Errorf("the hook was expected to run without a nodeSelector: %s", selector)
	}
	if problem := n.problem("HookWithoutRelease", "helmrelease/app"); problem.Objects[0].Name != "app-prepare" {
		t.Errorf("%+v", problem)
	}
}

func TestAudit_DeniedJobOfOperator(t *testing.T) {
	n := newNamespace(t, "job")
	const cluster = "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {name: pg, " + namesDC1 + "}\nspec: {instances: 1, %s}"
	n.apply(fmt.Sprintf(cluster, ""))
	n.awaitDenial("Job")
	problem := n.problem("JobBlocked", "cluster/pg")

	n.apply(fmt.Sprintf(cluster, "affinity: {"+inDC1+"}"))
	if advice := problem.Fixes[0]; advice.Command != "" || !strings.Contains(advice.Text, "delete the Job") {
		t.Errorf("got the fix %q, want the deletion of the Job without a command", advice)
	}
	n.kubectl("", "delete", "job", problem.Objects[0].Name, "--ignore-not-found") // the stand-in operator may replace the Job first
	n.kubectl("", "wait", "pod/pg-1", "--for=create", "--timeout=3m")
	n.assertAuditPasses()
}

func TestAudit_PendingInFullClass(t *testing.T) {
	n := newNamespace(t, "full")
	large := func(name, metadata, fields string) string {
		return strings.Replace(pod(name, metadata, fields), "name: main", "name: main, resources: {requests: {cpu: 16}}", 1)
	}
	n.apply(large("limited", namesDC1, inDC1) + "\n---\n" + large("free", "", ""))
	n.awaitPods("limited", unschedulable)
	n.awaitPods("free", "dc2")
	if problem := n.problem("PendingInClass", "pod/limited"); len(problem.Objects) != 1 {
		t.Errorf("%+v", problem)
	}
}

func TestImpact_Exclusive(t *testing.T) {
	n := newNamespace(t, "foreign")
	const onGPU = "nodeSelector: {" + zone + ": gpu}, tolerations: [{key: gpu, operator: Exists}]"
	const class = "apiVersion: cozystack.io/v1alpha1\nkind: AffinityClass\nmetadata: {name: gpu}\nspec: {nodeSelector: {" + zone + ": gpu}, exclusive: {taints: [{key: gpu, effect: NoSchedule}]}}"
	n.apply(pod("miner", "", onGPU))
	n.awaitPods("miner", "gpu")

	if after, code := n.predict(class, "Pod"); after.Reason != review.ClassReserved || after.Reserved != "gpu" || code != 1 {
		t.Errorf("impact exits with %d and predicts %+v", code, after)
	}
	n.apply(class)
	n.awaitDryRun("", onGPU, "denied the request")
	n.problem("ForeignPod", "pod/miner")
}
