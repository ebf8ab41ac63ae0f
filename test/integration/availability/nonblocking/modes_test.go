package nonblocking_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// createUnrelatedWorkloads creates Pods that need no class, under every kind of owner, and waits
// until all of them run. It returns the warnings by Pod name.
func createUnrelatedWorkloads(t *testing.T, namespace string) map[string]string {
	t.Helper()
	service := object("v1", "Service", namespace, "vcluster")
	service.Object["spec"] = map[string]any{"clusterIP": "None"}
	serviceRef := createOwner(t, service)
	// A second, real owner keeps the garbage collector from deleting the Pod with the dangling one.
	keeper := serviceRef
	keeper.Controller = nil
	pods := []*corev1.Pod{
		newPod(namespace, "service", serviceRef),
		newPod(namespace, "dangling", metav1.OwnerReference{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: "gone", UID: "gone", Controller: new(true)}, keeper),
		newPod(namespace, "unserved", metav1.OwnerReference{APIVersion: "nobody.example.org/v1", Kind: "Ghost", Name: "ghost", UID: "ghost"}),
	}
	for _, kind := range append([]ownerKind{unknownKind}, defaultKinds...) {
		pods = append(pods, newPod(namespace, kind.plural, createOwner(t, object(kind.group+"/v1", kind.kind, namespace, "owner"))))
	}
	warnings := map[string]string{}
	for _, pod := range pods {
		text, err := create(t, pod)
		if err != nil {
			t.Fatalf("Pod %s was denied: %v", pod.Name, err)
		}
		warnings[pod.Name] = text
	}

	selector := map[string]string{policy.ClassLabel: "dc1", lineage.LabelApplicationName: "web"}
	deployment := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "selector"}, Spec: appsv1.DeploymentSpec{
		Selector: &metav1.LabelSelector{MatchLabels: selector},
		Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: selector}, Spec: newPod("", "").Spec},
	}}
	if _, err := create(t, deployment); err != nil {
		t.Fatal(err)
	}
	var found corev1.PodList
	harness.Eventually(t, func() error {
		if err := installed.Client.Get(t.Context(), client.ObjectKeyFromObject(deployment), deployment); err != nil {
			return err
		}
		if err := installed.Client.List(t.Context(), &found, client.InNamespace(namespace)); err != nil {
			return err
		}
		if len(found.Items) > len(pods)+1 {
			t.Fatalf("the one-replica Deployment has %d Pods", len(found.Items)-len(pods))
		}
		waiting := slices.ContainsFunc(found.Items, func(pod corev1.Pod) bool { return pod.Status.Phase != corev1.PodRunning })
		if waiting || len(found.Items) != len(pods)+1 || deployment.Status.ReadyReplicas != 1 {
			return fmt.Errorf("%d of %d Pods exist, some not running: %t; the Deployment has %d ready", len(found.Items), len(pods)+1, waiting, deployment.Status.ReadyReplicas)
		}
		return nil
	})
	return warnings
}

func TestEveryMode_PodsWithoutClassStart(t *testing.T) {
	for _, mode := range policy.Modes() {
		t.Run(string(mode), func(t *testing.T) {
			namespace := governedNamespace(t, "up", mode)
			for name, warning := range createUnrelatedWorkloads(t, namespace) {
				if unresolved := name == "dangling" || name == "unserved" || name == unknownKind.plural; unresolved != (warning != "") {
					t.Errorf("Pod %s has the warnings %q", name, warning)
				}
				if name == unknownKind.plural && !strings.Contains(warning, "extraOwnerKinds") {
					t.Errorf("the warning does not name the chart value: %s", warning)
				}
			}
			harness.Eventually(t, func() error {
				var events corev1.EventList
				err := installed.Client.List(t.Context(), &events, client.InNamespace(namespace), client.MatchingFields{"reason": "OwnerForbidden"})
				if err == nil && len(events.Items) == 0 {
					err = fmt.Errorf("no OwnerForbidden Event in namespace %s", namespace)
				}
				return err
			})
		})
	}
	response, err := http.Get(installed.Metrics)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	metrics, err := io.ReadAll(response.Body)
	if series := `reason="OwnerForbidden",resource="pods",verdict="Warned"`; err != nil || !strings.Contains(string(metrics), series) {
		t.Errorf("the metrics have no series with %s: %v", series, err)
	}
}

func TestEveryMode_UnreadableOwnerBesideClass(t *testing.T) {
	for _, mode := range policy.Modes() {
		t.Run(string(mode), func(t *testing.T) {
			namespace := governedNamespace(t, "class", mode)
			if _, err := create(t, newRelease(namespace, "web", "dc1")); err != nil {
				t.Fatal(err)
			}
			pod := newPod(namespace, "part", createOwner(t, object(unknownKind.group+"/v1", unknownKind.kind, namespace, "owner")))
			harness.Eventually(t, func() error { // until the server's cache has the release
				warnings, err := create(t, pod.DeepCopy(), client.DryRunAll)
				if mode == policy.Deny && apierrors.IsForbidden(err) || mode != policy.Deny && strings.Contains(warnings, "deny mode would reject it") {
					return nil
				}
				return fmt.Errorf("a Pod that might violate dc1 got the warnings %q and the error %w", warnings, err)
			})
			pod.Spec.NodeSelector = map[string]string{zone: "dc1"}
			if warnings, err := create(t, pod); err != nil || warnings == "" {
				t.Errorf("a Pod inside dc1 got the warnings %q and the error %v", warnings, err)
			}
		})
	}
}

func TestServerDown_OnlyDenyAndExplicitRequestsAreBlocked(t *testing.T) {
	if err := cp.Kill(platform.Server); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cp.Restart(context.WithoutCancel(t.Context()), platform.Server); err != nil {
			t.Error(err)
		}
	})
	for _, mode := range policy.Modes() {
		t.Run(string(mode), func(t *testing.T) {
			namespace := governedNamespace(t, "down", mode)
			if mode != policy.Deny {
				createUnrelatedWorkloads(t, namespace)
			}
			binary := newPod(namespace, "binary")
			binary.Annotations = map[string]string{binaryaffinity.Annotation: `{"prefer_with_tag":["db"]}`}
			annotated, bare := newRelease(namespace, "annotated", nil), newRelease(namespace, "no-values", nil)
			annotated.SetAnnotations(map[string]string{policy.ClassAnnotation: "dc1"})
			delete(bare.Object["spec"].(map[string]any), "values")
			for _, tt := range []struct {
				object  client.Object
				blocked bool
			}{
				{newPod(namespace, "plain"), mode == policy.Deny},
				{binary, true},
				{bare, mode == policy.Deny},
				{newRelease(namespace, "null-class", nil), mode == policy.Deny},
				{newRelease(namespace, "empty-class", ""), mode == policy.Deny},
				{newRelease(namespace, "named", "dc1"), true},
				{annotated, true},
			} {
				_, err := create(t, tt.object)
				if (err != nil) != tt.blocked || err != nil && !strings.Contains(err.Error(), "failed calling webhook") {
					t.Errorf("%s: got %v, want blocked by an unreachable webhook: %t", tt.object.GetName(), err, tt.blocked)
				}
			}
		})
	}
}
