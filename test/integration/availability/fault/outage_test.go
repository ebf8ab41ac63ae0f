package fault_test

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// The control plane and the server's own Pods must start while the webhook is down. The
// documented break-glass commands must work exactly as written.
func TestOutage_ClusterStartsAndBreakGlassWorks(t *testing.T) {
	shop := createApp(t, createGovernedNamespace(t, "shop"), "web")
	creates := startLoad(t, createSender(shop))
	creates.waitUntilHealthy(t)
	components := []string{controlplane.Etcd, controlplane.APIServer, controlplane.ControllerManager}
	for _, name := range append([]string{platform.Server}, components...) {
		objects.Must(t, cp.Kill(name))
	}
	early := startWithoutControlPlane(t)
	for _, name := range components {
		objects.Must(t, cp.Restart(t.Context(), name))
	}
	early.waitForReadyz(t, http.StatusOK)
	creates.waitForMore(t, 3, good, webhookUnreachable)
	creates.waitForMore(t, 3, bad, webhookUnreachable)
	creates.stop()
	creates.checkInvariants(t, webhookUnreachable, apiServerError)
	creates.checkStoredPods(t, shop)
	for _, free := range []string{platform.Namespace, "kube-system"} {
		harness.Eventually(t, func() error { // The default ServiceAccount may not exist yet.
			return installed.Client.Create(t.Context(), newPod(free, "free-"), client.DryRunAll)
		})
	}

	leaveDenyMode := strings.Join(harness.OutageCommands(t, "## Disable enforcement")[1:3], " && ")
	for _, command := range append([]string{leaveDenyMode}, harness.OutageCommands(t, "## Last resort")[1:]...) {
		for part := range strings.SplitSeq(command, " && ") {
			runKubectl(t, part)
		}
		waitForOutcome(t, shop, admitted)
		restoreEnforcement(t)
		waitForOutcome(t, shop, webhookUnreachable)
	}

	objects.Must(t, cp.Restart(t.Context(), platform.Server))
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
	objects.Must(t, cp.Run(t.Context(), process))
	s.requireNoRestart(t)
	s.waitForReadyz(t, http.StatusInternalServerError, "[-]classes failed", "[-]releases failed")
	return s
}

// The documented commands end the backoff of a Deployment whose Pods were rejected during an outage.
func TestOutage_DocumentedRecoveryEndsTheBackoff(t *testing.T) {
	namespace := createGovernedNamespace(t, "kicked")
	a := createApp(t, namespace, "web")
	deployment := &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "web", Labels: a.fluxLabels()},
		Spec: appsv1.DeploymentSpec{Replicas: new(int32(2)), Selector: a.selector("kicked"),
			Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"app": "kicked"}}, Spec: podSpec("dc1")}},
	}
	service.remove(platform.Server)
	service.closeConnections()
	mustCreate(t, deployment)
	var rejected *appsv1.ReplicaSet
	harness.Eventually(t, func() error {
		var sets appsv1.ReplicaSetList
		if err := installed.Client.List(t.Context(), &sets, client.InNamespace(namespace), client.MatchingLabels{"app": "kicked"}); err != nil {
			return err
		}
		for _, set := range sets.Items {
			for _, condition := range set.Status.Conditions {
				if condition.Type == appsv1.ReplicaSetReplicaFailure {
					rejected = &set
					return nil
				}
			}
		}
		return fmt.Errorf("no ReplicaSet has failed yet")
	})

	// Each change causes a failed sync, which doubles the backoff.
	for change := range 150 {
		patch := fmt.Appendf(nil, `{"metadata":{"labels":{"change":"%d"}}}`, change)
		objects.Must(t, installed.Client.Patch(t.Context(), rejected, client.RawPatch(types.MergePatchType, patch)))
	}

	service.add(platform.Server, installed.URL)
	for _, command := range harness.OutageCommands(t, "## After an outage") {
		runKubectl(t, command+" --namespace="+namespace)
	}

	// An early retry may still be queued, so also check that the commands have reached the ReplicaSet.
	harness.Eventually(t, func() error {
		var set appsv1.ReplicaSet
		if err := installed.Client.Get(t.Context(), client.ObjectKeyFromObject(rejected), &set); err != nil {
			return err
		}
		if set.Status.Replicas != 2 || maps.Equal(set.Annotations, rejected.Annotations) {
			return fmt.Errorf("the ReplicaSet has %d Pods and the annotations %v; want 2 Pods and a new annotation", set.Status.Replicas, set.Annotations)
		}
		return nil
	})
	objects.Must(t, installed.Client.Delete(t.Context(), deployment, client.PropagationPolicy("Background")))
}

func (a app) selector(name string) *metav1.LabelSelector {
	return &metav1.LabelSelector{MatchLabels: map[string]string{"app": name}}
}

// restoreEnforcement undoes the break-glass commands.
func restoreEnforcement(t *testing.T) {
	t.Helper()
	shop := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "shop"}}
	patch := []byte(`{"metadata":{"labels":{"` + enforce + `":"deny"}}}`)
	objects.Must(t, installed.Client.Patch(t.Context(), shop, client.RawPatch("application/merge-patch+json", patch)))
	objects.Must(t, installed.Configure(t.Context(), service.url))

	policies, err := platform.Rendered(t.Context(), nil, "policy/*")
	objects.Must(t, err)
	objects.Must(t, installed.Apply(t.Context(), policies...))
}

// waitForOutcome waits until a violating Pod has the given outcome. The API server sees changes to
// webhook configurations and namespaces only after a watch delay.
func waitForOutcome(t *testing.T, a app, want outcome) {
	t.Helper()
	harness.Eventually(t, func() error {
		if got, message := createPod(t.Context(), a.pod(bad), client.DryRunAll); got != want {
			return fmt.Errorf("a Pod was %s, want %s: %s", got, want, message)
		}
		return nil
	})
}

// While the webhook is down, only HelmRelease updates that could change or forge the class are
// blocked. All others succeed, in particular the removal of finalizers.
func TestOutage_OnlyClassChangesOfReleasesAreBlocked(t *testing.T) {
	namespace := createGovernedNamespace(t, "releases-alone")
	whole := namedRelease(namespace, "whole", map[string]any{"affinityClass": "dc1", "replicas": int64(1)})
	odd := namedRelease(namespace, "odd", "a text")
	bare := namedRelease(namespace, "bare", nil)
	going := namedRelease(namespace, "going", map[string]any{"affinityClass": "dc1"})
	going.SetFinalizers([]string{"example.org/hold"})
	mustCreate(t, whole, odd, bare, going)
	if label := whole.GetLabels()["apps.cozystack.io/affinity-class"]; label != "dc1" {
		t.Fatalf("the class label was not derived: got %q", label)
	}
	service.remove(platform.Server)
	service.closeConnections()
	defer service.add(platform.Server, installed.URL)
	for _, tt := range []struct {
		name    string
		release *unstructured.Unstructured
		patch   string
		blocked bool
	}{
		{"another value", whole, `{"spec":{"values":{"replicas":2}}}`, false},
		{"the controller's own annotations and finalizer", whole, `{"metadata":{"annotations":{"reconcile.fluxcd.io/requestedAt":"now"},"finalizers":["finalizers.fluxcd.io"]}}`, false},
		{"a finalizer is removed", whole, `{"metadata":{"finalizers":null}}`, false},
		{"another chart", whole, `{"spec":{"chart":{"spec":{"version":"2"}}}}`, false},
		{"suspension", whole, `{"spec":{"suspend":true}}`, false},
		{"another text for values", odd, `{"spec":{"values":"another text"}}`, false},
		{"suspension of one without values", bare, `{"spec":{"suspend":true}}`, false},
		{"another class", whole, `{"spec":{"values":{"affinityClass":"dc2"}}}`, true},
		{"no class", whole, `{"spec":{"values":{"affinityClass":null}}}`, true},
		{"a class by annotation", bare, `{"metadata":{"annotations":{"affinity.cozystack.io/class":"dc2"}}}`, true},
		{"a first class", bare, `{"spec":{"values":{"affinityClass":"dc2"}}}`, true},
		{"values that become an object", odd, `{"spec":{"values":{"affinityClass":"dc2"}}}`, true},
		{"a forged label", whole, `{"metadata":{"labels":{"apps.cozystack.io/affinity-class":"dc2"}}}`, true},
		{"the class label is removed", whole, `{"metadata":{"labels":{"apps.cozystack.io/affinity-class":null}}}`, true},
		{"a forged selector", whole, `{"spec":{"values":{"_scheduling":{"nodeSelector":{"a":"b"}}}}}`, true},
		{"a forged former class", whole, `{"metadata":{"annotations":{"affinity.cozystack.io/previous-class":"dc2"}}}`, true},
		{"another cluster", whole, `{"spec":{"kubeConfig":{"secretRef":{"name":"k"}}}}`, true},
		{"a parent", whole, `{"metadata":{"labels":{"helm.toolkit.fluxcd.io/name":"bare"}}}`, true},
	} {
		err := installed.Client.Patch(t.Context(), tt.release.DeepCopy(), client.RawPatch(types.MergePatchType, []byte(tt.patch)))
		if blocked := err != nil && strings.Contains(err.Error(), "failed calling webhook"); blocked != tt.blocked || !blocked && err != nil {
			t.Errorf("%s: got %v, want blocked=%v", tt.name, err, tt.blocked)
		}
	}
	objects.Must(t, installed.Client.Delete(t.Context(), going))
	release := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))
	objects.Must(t, client.IgnoreNotFound(installed.Client.Patch(t.Context(), going.DeepCopy(), release)))
	harness.Eventually(t, func() error {
		err := installed.Client.Get(t.Context(), client.ObjectKeyFromObject(going), going.DeepCopy())
		if apierrors.IsNotFound(err) {
			return nil
		}
		return fmt.Errorf("the deleted release still exists: %w", err)
	})
}

func namedRelease(namespace, name string, values any) *unstructured.Unstructured {
	spec := map[string]any{"interval": "5m", "chart": map[string]any{"spec": map[string]any{
		"chart": "web", "sourceRef": map[string]any{"kind": "HelmRepository", "name": "examples"}}}}
	if values != nil {
		spec["values"] = values
	}
	return objects.Release(namespace, name, spec)
}

// runKubectl runs a documented command as an administrator.
func runKubectl(t *testing.T, command string) {
	t.Helper()
	args, ok := strings.CutPrefix(command, "kubectl ")
	path, err := controlplane.Binary("kubectl")
	if err != nil || !ok {
		t.Fatalf("run %q: %v", command, err)
	}
	run := exec.CommandContext(context.WithoutCancel(t.Context()), "sh", "-c", `"$0" `+args, path)
	run.Env = controlplane.Env("HOME="+t.TempDir(), "KUBECONFIG="+cp.Kubeconfig(), "PATH="+os.Getenv("PATH"))
	var message bytes.Buffer
	run.Stdout, run.Stderr = &message, &message
	if err := run.Run(); err != nil {
		t.Fatalf("%s: %v\n%s", command, err, message.String())
	}
	t.Logf("%s: %s", command, strings.TrimSpace(message.String()))
}
