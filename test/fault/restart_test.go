package fault_test

import (
	"fmt"
	"net/http"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/controlplane"
	"github.com/cozystack/affinityclass/test/harness"
	"github.com/cozystack/affinityclass/test/platform"
)

// The control plane and the server's own Pods must start while the webhook is down. The
// documented break-glass commands must work exactly as written.
func TestOutage_ClusterStartsAndBreakGlassWorks(t *testing.T) {
	shop := createApp(t, createGovernedNamespace(t, "shop"), "web")
	made := startLoad(t, createSender(shop))
	made.waitUntilHealthy(t)
	components := []string{controlplane.Etcd, controlplane.APIServer, controlplane.ControllerManager}
	for _, name := range append([]string{platform.Server}, components...) {
		must(t, func() error { return cp.Kill(name) })
	}
	early := startWithoutControlPlane(t)
	for _, name := range components {
		must(t, func() error { return cp.Restart(t.Context(), name) })
	}
	early.waitForReadyz(t, http.StatusOK)
	made.waitForMore(t, 3, good, webhookUnreachable)
	made.waitForMore(t, 3, bad, webhookUnreachable)
	made.stop()
	made.checkInvariants(t, webhookUnreachable, apiServerError)
	made.checkStoredPods(t, shop)
	for _, free := range []string{platform.Namespace, "kube-system", "default"} {
		harness.Eventually(t, func() error { // The default ServiceAccount may not exist yet.
			return installed.Client.Create(t.Context(), newPod(free, "free-"), client.DryRunAll)
		})
	}

	for _, command := range documentedCommands(t, "**Break-glass.**") {
		runKubectl(t, command)
		waitForOutcome(t, shop, admitted)
		restoreEnforcement(t)
		waitForOutcome(t, shop, webhookUnreachable)
	}

	must(t, func() error { return cp.Restart(t.Context(), platform.Server) })
	again := startLoad(t, dryRunSender(shop), reviewSender(early.URL, shop))
	again.waitUntilHealthy(t)
	again.stop()
	again.checkInvariants(t, webhookUnreachable, denied(http.StatusServiceUnavailable))
}

// startWithoutControlPlane starts a replica while the control plane is down. The replica must
// be live but not ready.
func startWithoutControlPlane(t *testing.T) server {
	t.Helper()
	s, process := prepareReplica(t, "in-the-dark", platform.Options{})
	process.Ready = controlplane.HTTPReady(s.Probes+"/healthz", cp.CA())
	must(t, func() error { return cp.Run(t.Context(), process) })
	s.requireNoRestart(t)
	s.waitForReadyz(t, http.StatusInternalServerError, "[-]classes failed", "[-]releases failed")
	return s
}

// The documented commands restart a Deployment whose Pods were rejected during an outage.
func TestOutage_DocumentedRecoveryRestartsDeployment(t *testing.T) {
	space := createGovernedNamespace(t, "kicked")
	a := createApp(t, space, "web")
	deployment := &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: space, Name: "web", Labels: a.fluxLabels()},
		Spec: appsv1.DeploymentSpec{Replicas: new(int32(2)), Selector: a.selector("kicked"),
			Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"app": "kicked"}}, Spec: podSpec("dc1")}},
	}
	service.remove(platform.Server)
	service.closeConnections()
	mustCreate(t, deployment)
	harness.Eventually(t, func() error {
		var sets appsv1.ReplicaSetList
		if err := installed.Client.List(t.Context(), &sets, client.InNamespace(space), client.MatchingLabels{"app": "kicked"}); err != nil {
			return err
		}
		for _, set := range sets.Items {
			for _, condition := range set.Status.Conditions {
				if condition.Type == appsv1.ReplicaSetReplicaFailure {
					return nil
				}
			}
		}
		return fmt.Errorf("no ReplicaSet has failed yet")
	})
	service.add(platform.Server, installed.URL)
	for _, command := range documentedCommands(t, "**Afterwards.**") {
		runKubectl(t, command+" --namespace="+space)
	}
	harness.Eventually(t, func() error {
		var pods corev1.PodList
		err := installed.Client.List(t.Context(), &pods, client.InNamespace(space), client.MatchingLabels{"app": "kicked"})
		if err == nil && len(pods.Items) < 2 {
			err = fmt.Errorf("%d Pods", len(pods.Items))
		}
		return err
	})
	must(t, func() error {
		return installed.Client.Delete(t.Context(), deployment, client.PropagationPolicy("Background"))
	})
}

func (a app) selector(name string) *metav1.LabelSelector {
	return &metav1.LabelSelector{MatchLabels: map[string]string{"app": name}}
}

// restoreEnforcement undoes the break-glass commands.
func restoreEnforcement(t *testing.T) {
	t.Helper()
	shop := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "shop"}}
	patch := []byte(`{"metadata":{"labels":{"` + enforce + `":"deny"}}}`)
	must(t, func() error {
		return installed.Client.Patch(t.Context(), shop, client.RawPatch("application/merge-patch+json", patch))
	})
	must(t, func() error { return installed.Configure(t.Context(), service.url) })
}

// waitForOutcome waits until a violating Pod has the given outcome. The API server sees changes to
// webhook configurations and namespaces only after a watch delay.
func waitForOutcome(t *testing.T, a app, want outcome) {
	t.Helper()
	harness.Eventually(t, func() error {
		if got, said := createPod(t.Context(), a.pod(bad), client.DryRunAll); got != want {
			return fmt.Errorf("a Pod was %s, want %s: %s", got, want, said)
		}
		return nil
	})
}
