package clusterwide_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const (
	mark        = `affinity.cozystack.io/asked: "true"`
	asDeveloper = " --as=developer"

	copyIsRejected  = "failed calling webhook .mutate-marked-pod-all"
	validationFails = "failed calling webhook .(validate-pod|reserved-nodes-closed)-all"

	removeGate    = `kubectl patch -n guest pod queued -p {"spec":{"schedulingGates":null}}`
	addToleration = `kubectl patch -n guest pod pending --type=json -p [{"op":"add","path":"/spec/tolerations/-","value":{"key":"gpu","operator":"Exists"}}]`
)

func marked(manifest string) string { return withMetadata(manifest, "annotations: {"+mark+"}") }

// The subtests share one outage, because each control plane and each change of the leader takes seconds.
func TestWait_OutageMisplacesNoPod(t *testing.T) {
	c := startWaiting(t)
	c.await(t, 0, "^{}$", "", "kubectl get validatingadmissionpolicy affinity-webhook-pods-wait-for-server -o jsonpath={.status.typeChecking}")
	c.expect(t, 0, `{"apps.cozystack.io/affinity-class":"general"}$`, pod("guest", "p", ""), dryRun+" -o jsonpath={.metadata.labels}")
	c.expect(t, 0, `"waitingNamespaces": \[[^]]* "guest",[^]]* "orders", "shop", "storage" \]`, "", "affinityctl status -o json")

	c.createNamespace(t, "cattle-system", "")
	c.await(t, 0, "pool=<general>", pod("cattle-system", "p", ""), selector)
	c.await(t, 0, "Pods get no class in cattle-system", "", "affinityctl status")

	c.createNamespace(t, "lenient", "labels: {affinity.cozystack.io/enforce: warn}")
	c.expect(t, 0, "created", namingClass("gpu", pod("orders", "train", "")), create)
	c.expect(t, 0, "created", namingClass("spare", `{apiVersion: batch/v1, kind: CronJob, metadata: {namespace: guest, name: report}, spec: {schedule: "0 0 1 1 *",
jobTemplate: {spec: {template: {metadata: {labels: {app: report}}, spec: {`+oneOff+`containers: [{name: c, image: i}]}}}}}}`), create)
	c.expect(t, 0, "created", pod("guest", "queued", "schedulingGates: [{name: example.com/queue}], "+selectsGPU), create)
	c.expect(t, 0, "created", pod("guest", "pending", "nodeSelector: {pool: gpu}"), create)
	c.expect(t, 1, "reserved for other", "", removeGate)
	c.expect(t, 1, "reserved for other", "", addToleration)
	applied := c.applyInjectedObjects(t)

	c.expect(t, 0, "created", "", "kubectl create rolebinding on-call -n orders --clusterrole=edit --user=on-call")
	c.await(t, 0, "^Pod orders/train", "", "affinityctl why -n orders pod/train --as=on-call")

	t.Run("only validation fails", c.checkValidationAloneFails)
	t.Run("only mutation fails", c.checkMutationAloneFails)

	objects.Must(t, c.ControlPlane.Kill(platform.Server))
	t.Run("new Pods", c.checkNewPodsWait)
	t.Run("why starts with the outage", c.checkWhyReportsOutage)
	t.Run("copies of Pods", c.checkCopiesAreRejected)
	t.Run("updates of Pods", func(t *testing.T) {
		c.expect(t, 1, validationFails, "", removeGate)
		c.expect(t, 1, validationFails, "", addToleration)
		c.expect(t, 0, "labeled", "", "kubectl label -n guest pod pending owner=me")
	})
	t.Run("restored Pods", c.checkRestoresAreAdmitted)
	t.Run("changes of values", c.checkChangesOfValues)
	t.Run("forced applies", func(t *testing.T) { c.checkAppliesDeleteNothing(t, applied) })
	t.Run("workloads start in their class afterwards", c.checkWorkloadsRecover)

	objects.Must(t, c.ControlPlane.Kill(platform.Server))
	t.Run("the runbook frees one namespace", c.checkRunbookFreesOneNamespace)
	t.Run("the runbook ends the wait", func(t *testing.T) {
		c.expect(t, 1, waits, pod("storage", "p", ""), dryRun)
		c.expect(t, 0, "deleted", "", harness.OutageCommands(t, "## Disable enforcement")[1])
		c.await(t, 0, "created", pod("storage", "p", ""), dryRun)
		c.expect(t, 1, "wait-for-server is missing.*once the server is ready", "", "affinityctl status -n storage")
	})
}

// checkValidationAloneFails stands for a replica that dies between the two calls for a Pod.
func (c cluster) checkValidationAloneFails(t *testing.T) {
	c.pointWebhooks(t, "webhook/validating.yaml", blockedPort)
	c.await(t, 1, validationFails, pod("guest", "p", ""), dryRun)
	for _, manifest := range []string{
		pod("guest", "p", selectsGPU), pod("guest", "p", hostPath+"nodeName: gpu"), pod("guest", "p", toleratesAll), pod("orders", "p", selectsGPU),
	} {
		c.expect(t, 1, validationFails, manifest, dryRun)
	}

	c.expect(t, 0, "created", namingClass("sprae", workload("ReplicaSet", "shop", "misspelled", "")), create)
	c.await(t, 0, validationFails, "", "kubectl get events -n shop --field-selector=reason=FailedCreate,involvedObject.name=misspelled")
	c.awaitNodes(t, "shop", "misspelled")

	c.pointWebhooks(t, "webhook/validating.yaml", c.URL)
	c.await(t, 0, "pool=<general>", pod("guest", "p", ""), selector)
}

// checkMutationAloneFails checks that a Pod does not miss the cluster's default, which validation does not require.
func (c cluster) checkMutationAloneFails(t *testing.T) {
	c.expect(t, 0, "pool=<general>", marked(pod("guest", "p", "")), selector)

	c.pointWebhooks(t, "webhook/mutating.yaml", blockedPort)
	c.await(t, 1, waits, pod("guest", "p", ""), dryRun)
	c.expect(t, 1, copyIsRejected, marked(pod("guest", "p", "")), dryRun)

	c.pointWebhooks(t, "webhook/mutating.yaml", c.URL)
	c.await(t, 0, "pool=<general>", pod("guest", "p", ""), selector)
}

func (c cluster) checkNewPodsWait(t *testing.T) {
	for _, waiting := range []string{
		pod("shop", "p", ""), pod("orders", "p", ""), pod("storage", "p", ""), pod("guest", "p", ""),
		pod("guest", "p", selectsGPU), pod("guest", "p", toleratesAll), namingClass("spare", pod("guest", "p", "")),
		pod("shop", "p", hostPath), pod("shop", "p", "hostNetwork: true"), pod("guest", "p", hostPath+selectsGPU), pod("guest", "p", "nodeName: spare"),
		pod("guest", "p", oneOff), pod("guest", "p", oneOff+"nodeName: gpu"), ownedBy("batch/v1", "Job", pod("shop", "p", oneOff)),
		ownedBy("apps/v1", "DaemonSet", pod("shop", "p", "")),
	} {
		c.expect(t, 1, waits, waiting, dryRun)
	}
	// Only the server knows the exemptions.
	c.expect(t, 1, waits, pod("storage", "p", toleratesAll), dryRun+" --as=system:serviceaccount:storage:provisioner")

	for _, admitted := range []string{
		ownedBy("apps/v1", "DaemonSet", pod("shop", "p", hostPath+toleratesAll)), ownedBy("apps/v1", "DaemonSet", pod("shop", "p", "hostNetwork: true")),
		pod("shop", "p", "priorityClassName: system-cluster-critical"), pod("lenient", "p", ""),
		ownedBy("apps/v1", "ReplicaSet", pod("cattle-system", "p", "")),
	} {
		c.expect(t, 0, "created", admitted, dryRun)
	}
	c.expect(t, 1, "the API server cannot call it: [^;]*connection refused", "", "affinityctl status -n shop")
	c.expect(t, 0, `apiserver_validating_admission_policy_check_total{enforcement_action="deny",\S*policy="affinity-webhook-pods-wait-for-server"`, "", "kubectl get --raw=/metrics")
}

func (c cluster) checkWhyReportsOutage(t *testing.T) {
	const outage = "^The admission server does not answer.*connection refused"
	c.expect(t, 1, outage, "", "affinityctl why -n orders pod/train")
	c.expect(t, 1, outage, "", "affinityctl why -n orders pod/train --as=on-call")
	c.expect(t, 1, outage, pod("lenient", "p", ""), "affinityctl why -f -") // its Pods start without their class
}

// copyOfTrain returns the stored Pod orders/train with another name and other labels. It keeps the mark and the injection.
func (c cluster) copyOfTrain(t *testing.T, namespace, name string, labels map[string]string) string {
	t.Helper()
	var stored corev1.Pod
	objects.Must(t, c.Client.Get(t.Context(), client.ObjectKey{Namespace: "orders", Name: "train"}, &stored))
	stored.Spec.NodeName = ""
	text, err := json.Marshal(corev1.Pod{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Pod"},
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: labels, Annotations: stored.Annotations},
		Spec:       stored.Spec,
	})
	objects.Must(t, err)
	return string(text)
}

func (c cluster) checkCopiesAreRejected(t *testing.T) {
	for _, manifest := range []string{
		marked(pod("storage", "p", "")), marked(pod("storage", "p", selectsGPU)), c.copyOfTrain(t, "guest", "p", nil),
		withMetadata(pod("storage", "p", ""), `labels: {webhook.affinity.cozystack.io/asked: "true"}`),
	} {
		c.expect(t, 1, copyIsRejected, manifest, dryRun+asDeveloper)
	}
	c.expect(t, 0, "created", marked(pod("lenient", "p", "tolerations: [{key: other, operator: Exists}]")), dryRun)
}

func (c cluster) checkRestoresAreAdmitted(t *testing.T) {
	const binary = `affinity.cozystack.io/binary: '{"prefer_with_tag":["web"]}'`
	c.expect(t, 0, "created", c.copyOfTrain(t, "orders", "restored", map[string]string{"app": "restored", "velero.io/restore-name": "nightly"}), create)
	c.awaitNodes(t, "orders", "restored", "gpu")

	// Anyone can write Velero's label, so it counts only for an admin.
	for annotations, rejection := range map[string]string{"": waits, mark: copyIsRejected, binary: waits, binary + ", " + mark: copyIsRejected} {
		c.expect(t, 0, "created", restoredPod("storage", "db", annotations, withClaim), dryRun)
		c.expect(t, 1, rejection, restoredPod("storage", "db", annotations, withClaim), dryRun+asDeveloper)
	}

	// Velero copies each volume in a Pod of its own. An operator's Pod may have a copy of the label.
	for version, kind := range map[string]string{"v1": "PodVolumeRestore", "v2alpha1": "DataUpload"} {
		mover := ownedBy("velero.io/"+version, kind, pod("storage", "mover", hostPath+"nodeName: gpu"))
		c.expect(t, 0, "created", mover, dryRun)
		c.expect(t, 1, waits, mover, dryRun+asDeveloper)
	}
	c.expect(t, 1, waits, ownedBy("example.org/v1", "Database", restoredPod("storage", "db", "", withClaim)), dryRun)
}

// appliedObject is an injected object whose manifest lacks the injection.
type appliedObject struct{ manifest, apply, state string }

// printState prints what a deletion or a lost injection would change in a Pod or a Job.
const printState = "kubectl get -f - -o jsonpath={.metadata.uid}{.metadata.deletionTimestamp}{..tolerations[*].key}"

// gpuJob returns a Job that has its own toleration. An apply replaces that list as a whole, so it drops the injected one.
func gpuJob(name, labels, spec string) string {
	return namingClass("gpu", fmt.Sprintf(`{apiVersion: batch/v1, kind: Job, metadata: {namespace: orders, name: %s, labels: {%s}},
spec: {%s template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}], tolerations: [{key: own, operator: Exists}]}}}}`, name, labels, spec))
}

const inQueue = "kueue.x-k8s.io/queue-name: batch"

// applyInjectedObjects creates a Pod and two Kueue Jobs with each tool that can force an apply. The template of a
// running Job is immutable, but that of a suspended one is not.
func (c cluster) applyInjectedObjects(t *testing.T) []appliedObject {
	t.Helper()
	var applied []appliedObject
	for tool, apply := range map[string]string{"flux": "forceapply", "kubectl": "kubectl apply --force --timeout=1m -f -"} {
		for _, manifest := range []string{
			namingClass("gpu", pod("orders", tool, "tolerations: [{key: own, operator: Exists}]")),
			gpuJob(tool+"-running", inQueue, ""), gpuJob(tool+"-suspended", inQueue, "suspend: true,"),
		} {
			c.expect(t, 0, "", manifest, apply)
			_, state := c.run(t, manifest, printState)
			if !strings.Contains(state, "gpu") {
				t.Fatalf("%s has no injected toleration: %s", manifest, state)
			}
			applied = append(applied, appliedObject{manifest, apply, state})
		}
	}
	return applied
}

func (c cluster) checkAppliesDeleteNothing(t *testing.T, applied []appliedObject) {
	for _, object := range applied {
		c.expect(t, 1, "failed calling webhook .{1,2}(restore-pod|mutate-injected-daemonset)-all", object.manifest, object.apply)
		if _, state := c.run(t, object.manifest, printState); state != object.state {
			t.Errorf("%s %s: the object is now %q, want %q", object.apply, object.manifest, state, object.state)
		}
	}

	// Kueue chooses a flavor from the template. Any other Job needs no injection, because its Pods wait.
	c.expect(t, 1, guardRejects, gpuJob("new", inQueue, ""), dryRun)
	c.expect(t, 0, "created", gpuJob("new", "", ""), dryRun)
}

// checkWorkloadsRecover creates and scales workloads during the outage, and then starts the server.
func (c cluster) checkWorkloadsRecover(t *testing.T) {
	c.createNamespace(t, "new", "")
	c.expect(t, 0, "scaled", "", "kubectl scale -n shop deployment/web --replicas=3")
	c.expect(t, 0, "scaled", "", "kubectl scale -n orders statefulset/store --replicas=1")
	c.expect(t, 0, "created", "", "kubectl create job report -n guest --from=cronjob/report")
	c.expect(t, 0, "created", strings.Join([]string{
		namingClass("spare", workload("ReplicaSet", "new", "named", "")), workload("ReplicaSet", "new", "intruder", selectsGPU),
		workload("ReplicaSet", "guest", "defaulted", ""), namingClass("spare", workload("ReplicaSet", "shop", "ingress", "hostNetwork: true")),
		namingClass("sprae", workload("ReplicaSet", "storage", "misspelled", "")),
	}, "\n---\n"), create)

	workloads := []struct {
		namespace, name string
		nodes           []string
	}{
		{"shop", "web", []string{"spare", "spare", "spare"}},
		{"shop", "ingress", []string{"spare"}},
		{"orders", "store", []string{"gpu"}},
		{"guest", "report", []string{"spare"}},
		{"guest", "defaulted", []string{"general"}},
		{"new", "named", []string{"spare"}},
		{"new", "intruder", nil},
		{"storage", "misspelled", nil},
	}
	for _, w := range workloads {
		c.await(t, 0, "<"+w.name+"[^<]*"+waits, "", "kubectl get events -n "+w.namespace+
			" --field-selector=reason=FailedCreate -o jsonpath={range.items[*]}<{.involvedObject.name}>{.message}{end}")
	}

	objects.Must(t, c.ControlPlane.Restart(t.Context(), platform.Server))
	for _, w := range workloads {
		c.awaitNodes(t, w.namespace, w.name, w.nodes...)
	}
}

func (c cluster) checkRunbookFreesOneNamespace(t *testing.T) {
	command := strings.Replace(harness.OutageCommands(t, "## Disable enforcement")[0], " ci ", " shop ", 1)
	if _, rejection := c.run(t, pod("shop", "p", ""), dryRun); strings.Contains(rejection, "kubectl") {
		t.Errorf("the rejection has a command, but only the runbook states its cost: %s", rejection)
	}

	c.expect(t, 0, "created", "", "kubectl create role owner -n shop --verb=get,patch --resource=namespaces")
	c.expect(t, 0, "created", "", "kubectl create rolebinding owner -n shop --role=owner --user=tenant")
	c.await(t, 1, "requires permission to create AffinityClasses", "", command+" --as=tenant")

	c.expect(t, 0, "shop labeled", "", command)
	c.await(t, 0, "created", pod("shop", "p", ""), dryRun)
	c.expect(t, 0, "created", marked(pod("shop", "p", "")), dryRun)
	c.expect(t, 1, waits, pod("orders", "p", ""), dryRun)
	c.expect(t, 0, "not labeled", "", command)

	// The command must not take a namespace out of deny mode.
	c.expect(t, 0, "labeled", "", "kubectl label --overwrite namespace shop affinity.cozystack.io/enforce=deny")
	c.expect(t, 1, `already has a value \(deny\)`, "", command)
	c.expect(t, 0, "unlabeled", "", "kubectl label namespace shop affinity.cozystack.io/enforce-")
	c.await(t, 1, waits, pod("shop", "p", ""), dryRun)
}
