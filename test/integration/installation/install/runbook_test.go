package install

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// enforcementSelector selects the objects that the runbook deletes.
const enforcementSelector = "webhook.affinity.cozystack.io/role=enforcement"

const runbookPolicy = `
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: edge}
spec:
  nodeSelector: {pool: edge}
  tolerations: [{key: edge, operator: Exists}]
---
apiVersion: v1
kind: Namespace
metadata: {name: plain}
---
apiVersion: v1
kind: Namespace
metadata: {name: ci}
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny}
`

// Each apply of this DaemonSet replaces its tolerations, and so drops the injected one.
const edgeDaemonSet = `
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: gate
  annotations: {affinity.cozystack.io/class: edge}
spec:
  selector:
    matchLabels: {app: gate}
  template:
    metadata:
      labels: {app: gate}
    spec:
      tolerations: [{key: own, operator: Exists}]
      containers: [{name: app, image: app}]
`

func TestOutageRunbook_EachStepDoesWhatItSays(t *testing.T) {
	const (
		admitted      = "created"
		waits         = "an admin can follow docs/operations/outages.md"
		failsClosed   = `failed calling webhook "mutate-pod.`
		guarded       = `failed calling webhook "mutate-injected-daemonset`
		injected      = "<own edge>"
		lostInjection = "<own>"

		listAdmissionObjects = "kubectl get --output=name " +
			"mutatingwebhookconfigurations,validatingwebhookconfigurations,validatingadmissionpolicies,validatingadmissionpolicybindings"
	)
	steps := harness.OutageCommands(t, "## Disable enforcement")
	lastResort := harness.OutageCommands(t, "## Last resort")
	restore := harness.OutageCommands(t, "## Restore enforcement")

	for _, command := range slices.Concat(steps, lastResort) {
		if deletions := strings.Count(command, "kubectl delete"); deletions != strings.Count(command, enforcementSelector) {
			t.Errorf("this command does not select by label: %s", command)
		}
	}

	u := newInstaller(t)
	// expect waits for the responses to a new Pod and to a sync of the DaemonSet.
	expect := func(namespace, wantPod, wantSync string) {
		t.Helper()
		harness.Eventually(t, func() error {
			pod, _ := u.try("", "kubectl", "run", "probe", "-n", namespace, "--dry-run=server", "--image=app", "--annotations=affinity.cozystack.io/class=edge")
			sync, _ := u.try(edgeDaemonSet, "kubectl", "apply", "-n", namespace, "--dry-run=server", "-f", "-", "-o", "jsonpath=<{.spec.template.spec.tolerations[*].key}>")
			if !strings.Contains(pod, wantPod) || !strings.Contains(sync, wantSync) {
				return fmt.Errorf("in %s, want %q and %q, got:\n%s\n%s", namespace, wantPod, wantSync, pod, sync)
			}
			return nil
		})
	}
	startOutage := func() {
		t.Helper()
		podstream.WaitUntilPodsWouldWait(t, cluster.Client, "ci")
		podstream.WaitUntilPodsWouldWait(t, cluster.Client, "plain")
		objects.Must(t, cp.Terminate(platform.Server))
		expect("ci", waits, guarded)
		expect("plain", waits, guarded)
		expect("shop", failsClosed, guarded)
	}

	u.install(currentChart, helmProvider)
	finishRollout(t)
	startServer(t)
	u.createEventually(runbookPolicy)
	for _, namespace := range []string{"ci", "plain", "shop"} {
		expect(namespace, admitted, injected)
		u.createEventually(edgeDaemonSet, "-n", namespace)
		t.Cleanup(func() { u.kubectl("delete", "daemonset/gate", "-n", namespace) })
	}
	startOutage()
	guards := u.shell(listAdmissionObjects + " --selector=" + strings.Replace(enforcementSelector, "=", "!=", 1))
	u.kubectl("create", "deployment", "web", "-n", "shop", "--image=app")
	t.Cleanup(func() { u.kubectl("delete", "deployment/web", "-n", "shop") })
	u.kubectl("wait", "--for=condition=ReplicaFailure", "deployment/web", "-n", "shop", "--timeout=2m")

	u.shell(steps[0])
	expect("ci", admitted, lostInjection)
	expect("plain", waits, guarded)
	u.shell(steps[1])
	expect("plain", admitted, guarded)
	expect("shop", failsClosed, guarded)
	u.shell(steps[2])
	expect("shop", admitted, guarded)

	// The backoff is still short here, so also check that the retry reaches the ReplicaSet, which ends any backoff.
	u.shell(steps[3])
	for _, condition := range []string{"{.metadata.annotations.retried-at}", "{.status.replicas}=1"} {
		u.kubectl("wait", "--for=jsonpath="+condition, "replicasets", "-l", "app=web", "-n", "shop", "--timeout=2m")
	}

	if got, want := u.shell(lastResort[0]), "ci/gate\nplain/gate\nshop/gate\n"; got != want {
		t.Errorf("the runbook lists the DaemonSets %q, want %q", got, want)
	}
	u.shell(lastResort[1])
	expect("shop", admitted, lostInjection)
	expect("plain", admitted, guarded)
	u.shell(lastResort[2])
	expect("plain", admitted, lostInjection)
	if left := u.shell(listAdmissionObjects); left != guards {
		t.Errorf("after the last resort, these objects remain:\n%s\nwant:\n%s", left, guards)
	}

	startServer(t)
	u.shell(restore[0])
	u.shell(restore[1])
	u.shell(restore[2])
	expect("plain", admitted, injected)
	expect("shop", admitted, injected)
	// The cluster has no nodes, so status may fail for the classes.
	if out := u.shell(restore[3] + " || true"); !strings.Contains(out, "it answered a dry run") || strings.Contains(out, "is missing") {
		t.Errorf("status does not show a restored installation:\n%s", out)
	}

	// A second outage shows that the binding, the label and the guard are back.
	startOutage()
}

func TestOutageRunbook_RecoversFromDeletions(t *testing.T) {
	const namespace = "recovered"
	u := newInstaller(t)
	expectOutput := func(command, want string) {
		t.Helper()
		harness.Eventually(t, func() error {
			if out := u.shell(command + " || true"); !strings.Contains(out, want) {
				return fmt.Errorf("%s does not print %q:\n%s", command, want, out)
			}
			return nil
		})
	}
	expectInjection := func() {
		t.Helper()
		expectOutput("kubectl run probe --image=app --dry-run=server -o 'jsonpath={.spec.nodeSelector}' -n "+namespace, `{"pool":"edge"}`)
	}
	follow := func(heading string) {
		t.Helper()
		setUp := fmt.Sprintf(`CHART=$PWD/$CHART; cd %q; echo 'certificates: {provider: helm}' > my-values.yaml`, t.TempDir())
		u.shell(setUp + "\n" + strings.Join(harness.OutageCommands(t, heading), "\n"))
	}

	u.install(currentChart, helmProvider)
	finishRollout(t)
	startServer(t)
	u.createEventually(runbookPolicy)
	u.kubectl("create", "namespace", namespace)
	t.Cleanup(func() { u.kubectl("delete", "namespace", namespace, "--wait=false") })
	u.kubectl("annotate", "namespace", namespace, "affinity.cozystack.io/default-class=edge")
	expectOutput("kubectl get affinityclass edge -o 'jsonpath={.metadata.finalizers}'", "in-use")

	u.kubectl("delete", "crd/affinityclasses.cozystack.io", "--wait=false")
	expectOutput("kubectl get affinityclass edge -o yaml", "deletionTimestamp")
	expectOutput("affinityctl status", "outages.md#the-crd-was-deleted")
	follow("## The CRD was deleted")
	expectOutput("kubectl get affinityclass edge -o 'jsonpath={.status.conditions[*].type}'", "Ready") // the server watches the new CRD
	expectInjection()
	if out := u.shell("kubectl get affinityclass/edge crd/affinityclasses.cozystack.io -o 'jsonpath={..metadata.deletionTimestamp}'"); out != "" {
		t.Errorf("the class or the CRD is still being deleted: %s", out)
	}
	u.createEventually(runbookPolicy) // the original manifest must still apply to the recreated class

	podstream.WaitUntilPodsWouldWait(t, cluster.Client, namespace)
	u.kubectl("delete", "namespace", platform.Namespace, "--wait=false")
	objects.Must(t, cp.Terminate(platform.Server))
	expectOutput("affinityctl status", "outages.md#the-servers-namespace-was-deleted")
	follow("## The server's namespace was deleted")
	finishRollout(t)
	startServer(t)
	expectInjection()
}
