package controlplane_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// The subtests share one control plane, because starting it takes most of the time.
func TestControlPlane_AllComponents(t *testing.T) {
	cp := controlplane.ForTest(t, controlplane.Options{Audit: true})
	admin, err := cp.Client()
	if err != nil {
		t.Fatal(err)
	}
	zone := map[string]string{corev1.LabelTopologyZone: "a"}
	nodes := []controlplane.NodeSpec{{Name: "a1", Labels: zone}, {Name: "b1"}}
	if err := cp.AddNodes(t.Context(), nodes); err != nil {
		t.Fatal(err)
	}
	if err := cp.CreateNamespace(t.Context(), "shop", nil); err != nil {
		t.Fatal(err)
	}

	t.Run("a Deployment's Pods run on the selected node", func(t *testing.T) {
		create(t, admin, deployment("web", 3, zone))
		pods := awaitRunning(t, admin, "web", 3)
		for _, pod := range pods {
			if pod.Spec.NodeName != "a1" {
				t.Errorf("pod %s is on node %s, want a1", pod.Name, pod.Spec.NodeName)
			}
		}
	})
	t.Run("a claim in the default StorageClass is bound", func(t *testing.T) {
		claim := &corev1.PersistentVolumeClaim{
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "data"},
			Spec: corev1.PersistentVolumeClaimSpec{
				AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
				Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
			},
		}
		create(t, admin, claim)
		harness.Eventually(t, func() error {
			if err := admin.Get(t.Context(), client.ObjectKeyFromObject(claim), claim); err != nil {
				return err
			}
			if claim.Status.Phase != corev1.ClaimBound {
				return fmt.Errorf("claim is %s", claim.Status.Phase)
			}
			return nil
		})
	})
	t.Run("another user is authorized and audited separately", func(t *testing.T) {
		config, err := cp.ConfigFor("mallory", "guests")
		if err != nil {
			t.Fatal(err)
		}
		unprivileged, err := client.New(config, client.Options{Scheme: scheme.Scheme})
		if err != nil {
			t.Fatal(err)
		}
		err = unprivileged.List(t.Context(), &corev1.PodList{}, client.InNamespace("shop"))
		if !apierrors.IsForbidden(err) {
			t.Fatalf("listing Pods without permission returned %v, want Forbidden", err)
		}
		harness.Eventually(t, func() error { return findAuditEvent(cp, "mallory", "pods") })
	})
	t.Run("a paused API server does not answer, and a resumed one does", func(t *testing.T) {
		if err := cp.Pause(controlplane.APIServer); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := admin.List(ctx, &corev1.NodeList{}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a paused API server: %v, want no answer within a second", err)
		}
		if err := cp.Resume(controlplane.APIServer); err != nil {
			t.Fatal(err)
		}
		harness.Eventually(t, func() error { return admin.List(t.Context(), &corev1.NodeList{}) })
	})
	t.Run("a killed etcd comes back with its data", func(t *testing.T) {
		if err := cp.Kill(controlplane.Etcd); err != nil {
			t.Fatal(err)
		}
		if err := cp.Restart(t.Context(), controlplane.Etcd); err != nil {
			t.Fatal(err)
		}
		harness.Eventually(t, func() error {
			return admin.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "web"}, &appsv1.Deployment{})
		})
	})
	t.Run("a killed scheduler leaves Pods pending until it is back", func(t *testing.T) {
		if err := cp.Kill(controlplane.Scheduler); err != nil {
			t.Fatal(err)
		}
		create(t, admin, deployment("later", 1, nil))
		harness.Eventually(t, func() error { return countPods(t, admin, "later", corev1.PodPending, 1) })
		if err := cp.Restart(t.Context(), controlplane.Scheduler); err != nil {
			t.Fatal(err)
		}
		awaitRunning(t, admin, "later", 1)
	})
	// This subtest is last because it breaks a node.
	t.Run("a node breaks on demand", func(t *testing.T) {
		node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "b1"}}
		patch := client.RawPatch("application/merge-patch+json", fmt.Appendf(nil, `{"metadata":{"labels":{%q:"true"}}}`, controlplane.BreakNode))
		if err := admin.Patch(t.Context(), node, patch); err != nil {
			t.Fatal(err)
		}
		harness.Eventually(t, func() error {
			if err := admin.Get(t.Context(), client.ObjectKeyFromObject(node), node); err != nil {
				return err
			}
			for _, taint := range node.Spec.Taints {
				if taint.Key == corev1.TaintNodeNotReady && taint.Effect == corev1.TaintEffectNoExecute {
					return nil
				}
			}
			return fmt.Errorf("the node has taints %v", node.Spec.Taints)
		})
	})
}

func TestStart_MissingBinaryNamesMakeTarget(t *testing.T) {
	t.Chdir(emptyRepository(t))
	t.Setenv("KUBEBUILDER_ASSETS", "")
	cp, err := controlplane.Start(t.Context(), controlplane.Options{})
	if err == nil {
		t.Error(cp.Stop())
		t.Fatal("started without programs")
	}
	if !errors.Is(err, controlplane.ErrNotBuilt) || !strings.Contains(err.Error(), "make control-plane") {
		t.Errorf("error is %q, want one that says to run make control-plane", err)
	}
}

func emptyRepository(t *testing.T) string {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module github.com/cozystack/affinityclass\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func findAuditEvent(cp *controlplane.ControlPlane, user, resource string) error {
	events, err := cp.AuditEvents()
	if err != nil {
		return err
	}
	for _, event := range events {
		if event.User.Username == user && event.ObjectRef != nil && event.ObjectRef.Resource == resource {
			return nil
		}
	}
	return fmt.Errorf("none of the %d audit events is for user %s and resource %s", len(events), user, resource)
}

func deployment(name string, replicas int32, selector map[string]string) *appsv1.Deployment {
	labels := map[string]string{"app": name}
	return &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name},
		Spec: appsv1.DeploymentSpec{
			Replicas: &replicas,
			Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec: corev1.PodSpec{
					NodeSelector: selector,
					Containers:   []corev1.Container{{Name: "main", Image: "none"}},
				},
			},
		},
	}
}

func create(t *testing.T, writer client.Writer, object client.Object) {
	t.Helper()
	if err := writer.Create(t.Context(), object); err != nil {
		t.Fatal(err)
	}
}

func awaitRunning(t *testing.T, reader client.Reader, app string, want int) []corev1.Pod {
	t.Helper()
	harness.Eventually(t, func() error { return countPods(t, reader, app, corev1.PodRunning, want) })
	var pods corev1.PodList
	if err := reader.List(t.Context(), &pods, client.InNamespace("shop"), client.MatchingLabels{"app": app}); err != nil {
		t.Fatal(err)
	}
	return pods.Items
}

func countPods(t *testing.T, reader client.Reader, app string, phase corev1.PodPhase, want int) error {
	var pods corev1.PodList
	if err := reader.List(t.Context(), &pods, client.InNamespace("shop"), client.MatchingLabels{"app": app}); err != nil {
		return err
	}
	found := 0
	for _, pod := range pods.Items {
		if pod.Status.Phase == phase {
			found++
		}
	}
	if found != want || len(pods.Items) != want {
		return fmt.Errorf("%d Pods of %s, %d of them %s; want %d", len(pods.Items), app, found, phase, want)
	}
	return nil
}
