package e2e_test

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os/exec"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

const (
	enforce     = "affinity.cozystack.io/enforce"
	systemLabel = "cozystack.io/system"
)

// governed creates a namespace in deny mode and returns its name.
func governed(t testing.TB, name string) string {
	t.Helper()
	return createNamespace(t, name, map[string]string{enforce: "deny"})
}

// governedWithClass creates a deny namespace in which a release uses class dc1. There, a Pod without
// a node selector is denied if its owner is unreadable or missing.
func governedWithClass(t testing.TB, name string) string {
	t.Helper()
	deploy(t, release{governed(t, name), "classed", "dc1"})
	awaitDenial(t, podOf(name, "probe", owner("apps/v1", "ReplicaSet", "probe", "probe")), 409, verdict.CauseOwner)
	return name
}

// audited creates a namespace in audit mode, where the server enforces no class, and returns its name.
func audited(t testing.TB, name string) string {
	t.Helper()
	return createNamespace(t, name, map[string]string{enforce: "audit"})
}

// createNamespace turns injection off, unless the labels turn it on. Most tests here are about validation, and
// injection would repair their Pods.
func createNamespace(t testing.TB, name string, labels map[string]string) string {
	t.Helper()
	all := map[string]string{policy.InjectLabel: "false"}
	maps.Copy(all, labels)
	if err := cp.CreateNamespace(t.Context(), name, all); err != nil {
		t.Fatal(err)
	}
	return name
}

func create(t testing.TB, objects ...client.Object) {
	t.Helper()
	for _, object := range objects {
		if err := env.Client.Create(t.Context(), object); err != nil {
			t.Fatalf("create %T %s: %v", object, object.GetName(), err)
		}
	}
}

// remove deletes objects that would disturb later tests. It can be called during cleanup.
func remove(t testing.TB, objects ...client.Object) {
	t.Helper()
	ctx := context.WithoutCancel(t.Context())
	for _, object := range objects {
		err := env.Client.Delete(ctx, object, client.PropagationPolicy("Background"))
		if client.IgnoreNotFound(err) != nil {
			t.Errorf("delete %T %s: %v", object, object.GetName(), err)
		}
	}
}

// podsOf returns the Pods with the given app label.
func podsOf(t testing.TB, in, app string) []corev1.Pod {
	t.Helper()
	var pods corev1.PodList
	if err := env.Client.List(t.Context(), &pods, client.InNamespace(in), client.MatchingLabels{"app": app}); err != nil {
		t.Fatal(err)
	}
	return pods.Items
}

// awaitPods waits until the workload has exactly want Pods.
func awaitPods(t testing.TB, in, app string, want int) {
	t.Helper()
	harness.Eventually(t, func() error {
		if got := len(podsOf(t, in, app)); got != want {
			return fmt.Errorf("%d Pods of %s/%s, want %d", got, in, app, want)
		}
		return nil
	})
}

// kubectl runs the kubectl binary as a cluster administrator.
func kubectl(t *testing.T, stdin string, args ...string) (stdout, stderr string, err error) {
	t.Helper()
	path, err := controlplane.Binary("kubectl")
	if err != nil {
		t.Fatal(err)
	}
	var out, errOut bytes.Buffer
	command := exec.CommandContext(t.Context(), path, append([]string{"--kubeconfig", cp.Kubeconfig()}, args...)...)
	command.Stdin, command.Stdout, command.Stderr = bytes.NewBufferString(stdin), &out, &errOut
	command.Env = controlplane.Env("HOME=" + t.TempDir())
	err = command.Run()
	return out.String(), errOut.String(), err
}

// replicaSetOf waits for the ReplicaSet of the workload's Deployment.
func replicaSetOf(t *testing.T, w workload) *appsv1.ReplicaSet {
	t.Helper()
	var sets appsv1.ReplicaSetList
	harness.Eventually(t, func() error {
		err := env.Client.List(t.Context(), &sets, client.InNamespace(w.release.namespace), client.MatchingLabels(w.labels()))
		if err == nil && len(sets.Items) != 1 {
			err = fmt.Errorf("%d ReplicaSets of Deployment %s", len(sets.Items), w.name)
		}
		return err
	})
	return &sets.Items[0]
}
