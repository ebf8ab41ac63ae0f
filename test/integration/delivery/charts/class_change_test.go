package charts_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// deployWithClass deploys a release that sets only its class and relies on delivery for the rest.
func (r release) deployWithClass(t *testing.T, class string) {
	t.Helper()
	if err := cp.CreateNamespace(t.Context(), r.namespace, withoutInjection()); err != nil {
		t.Fatal(err)
	}
	object := r.object()
	object.SetLabels(application())
	notes := map[string]string{}
	maps.Copy(notes, r.annotations)
	if class != "" {
		notes[policy.ClassAnnotation] = class
	}
	object.SetAnnotations(notes)
	if err := unstructured.SetNestedMap(object.Object, map[string]any{"remediation": map[string]any{"retries": int64(1), "strategy": "rollback"}}, "spec", "upgrade"); err != nil {
		t.Fatal(err)
	}
	if err := world.Client.Create(t.Context(), object); err != nil {
		t.Fatal(err)
	}
	r.awaitReady(t, "True", "succeeded")
}

func (r release) moveTo(t *testing.T, class, more string) {
	t.Helper()
	r.patch(t, fmt.Sprintf(`{"metadata":{"annotations":{"affinity.cozystack.io/class":%q}}%s}`, class, more))
}

// recreateWorkers deletes every Pod of the Deployment and waits until the same number run in the
// given zone, or in any zone if it is empty. It fails if any Pod creation was denied.
func (r release) recreateWorkers(t *testing.T, in string) {
	t.Helper()
	old := map[string]bool{}
	for _, pod := range r.workers(t) {
		old[pod.Name] = true
		if err := world.Client.Delete(t.Context(), &pod); client.IgnoreNotFound(err) != nil {
			t.Fatal(err)
		}
	}
	harness.Eventually(t, func() error {
		fresh := 0
		for _, pod := range r.workers(t) {
			if pod.Spec.NodeName != "" && !old[pod.Name] && (in == "" || pod.Spec.NodeSelector[zone] == in) {
				fresh++
			}
		}
		if fresh < 3 {
			return fmt.Errorf("%d of 3 Pods have come back in %q", fresh, in)
		}
		return nil
	})
	r.assertNoDenials(t)
}

// workers returns the Pods of the Deployment, without the hook Pods.
func (r release) workers(t *testing.T) []corev1.Pod {
	t.Helper()
	var found []corev1.Pod
	for _, pod := range r.pods(t, "app-") {
		if !strings.HasPrefix(pod.Name, "app-prepare-") && !strings.HasPrefix(pod.Name, "app-check-") && pod.DeletionTimestamp == nil {
			found = append(found, pod)
		}
	}
	return found
}

func (r release) assertNoDenials(t *testing.T) {
	t.Helper()
	var events corev1.EventList
	if err := world.Client.List(t.Context(), &events, client.InNamespace(r.namespace)); err != nil {
		t.Fatal(err)
	}
	for _, event := range events.Items {
		if event.Reason == "FailedCreate" && !strings.Contains(event.Message, "quota: no-pods") {
			t.Errorf("a Pod was denied: %s", event.Message)
		}
	}
}

// awaitDenialIn waits until a Pod of the release is denied in the given zone.
func (r release) awaitDenialIn(t *testing.T, zoneName string) {
	t.Helper()
	harness.Eventually(t, func() error {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: r.namespace, Name: "late", Labels: map[string]string{lineage.LabelFluxName: "app"}},
			Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "c", Image: "i"}}, NodeSelector: map[string]string{zone: zoneName}}}
		if err := world.Client.Create(t.Context(), pod, client.DryRunAll); !apierrors.IsForbidden(err) {
			return fmt.Errorf("a Pod of the former class is answered with %v", err)
		}
		return nil
	})
}

func TestClassChange_AdmitsPodsOfDeployedRevision(t *testing.T) {
	t.Parallel()
	nowhere := objects.Class("nowhere", map[string]string{zone: "nowhere"})
	if err := world.Client.Create(t.Context(), nowhere); err != nil {
		t.Fatal(err)
	}
	r := release{chart: "web", namespace: "changes"}
	r.deployWithClass(t, "dc1")
	r.recreateWorkers(t, "dc1")

	// An upgrade that cannot even be rendered.
	r.moveTo(t, "dc2", `,"spec":{"values":{"unknown":true}}`)
	r.awaitReady(t, "False", "")
	r.recreateWorkers(t, "dc1")
	// Once the values are fixed, the upgrade completes and the previous class no longer applies.
	r.patch(t, `{"spec":{"values":{"unknown":null}}}`)
	r.awaitReady(t, "True", "succeeded")
	r.recreateWorkers(t, "dc2")
	r.awaitDenialIn(t, "dc1")

	// While the release is suspended, its class label can differ from the deployed class
	// indefinitely.
	r.moveTo(t, "dc1", `,"spec":{"suspend":true}`)
	r.reconcile(t)
	r.recreateWorkers(t, "dc2")
	r.moveTo(t, "nowhere", "") // a second change while suspended
	r.recreateWorkers(t, "dc2")
	r.moveTo(t, "dc1", `,"spec":{"suspend":false}`)
	harness.Eventually(t, func() error { return r.settledIn("dc1", t) })
	r.recreateWorkers(t, "dc1")
	r.awaitDenialIn(t, "dc2")

	// An upgrade whose Pods fit no node is rolled back.
	r.moveTo(t, "nowhere", withShortTimeout)
	r.recreateWorkers(t, "dc1")
	r.awaitReady(t, "False", "")
	harness.Eventually(t, func() error { return r.rolledBack(t) })
	r.recreateWorkers(t, "dc1")
	r.moveTo(t, "dc1", "")
	harness.Eventually(t, func() error { return r.settledIn("dc1", t) })
	r.recreateWorkers(t, "dc1")
}

// A release that already runs without a class gets its first one.
func TestClassChange_FirstClassAdmitsExistingPods(t *testing.T) {
	t.Parallel()
	r := release{chart: "web", namespace: "first-class"}
	r.deployWithClass(t, "")
	r.moveTo(t, "dc1", `,"spec":{"suspend":true}`)
	r.reconcile(t)
	r.recreateWorkers(t, "")
	r.patch(t, `{"spec":{"suspend":false}}`)
	harness.Eventually(t, func() error { return r.settledIn("dc1", t) })
	r.recreateWorkers(t, "dc1")
	r.awaitDenialIn(t, "dc2")
}

// If an upgrade ends during a suspension, even the Ready condition has a generation that Flux never deployed.
func TestClassChange_SuspendedDuringAnUpgrade(t *testing.T) {
	t.Parallel()
	r := release{chart: "web", namespace: "suspended-upgrade"}
	r.deployWithClass(t, "dc1")

	// The upgrade waits until the quota admits its Pods.
	quota := &corev1.ResourceQuota{ObjectMeta: metav1.ObjectMeta{Namespace: r.namespace, Name: "no-pods"}}
	quota.Spec.Hard = corev1.ResourceList{corev1.ResourcePods: {}}
	objects.Must(t, world.Client.Create(t.Context(), quota))
	r.moveTo(t, "dc2", "")
	r.awaitReady(t, "Unknown", "'upgrade'")
	r.moveTo(t, "dc1", `,"spec":{"suspend":true}`)
	objects.Must(t, world.Client.Delete(t.Context(), quota))
	r.awaitReady(t, "True", "upgrade succeeded")
	r.reconcile(t)

	r.recreateWorkers(t, "dc2")
}

// settledIn returns nil if the release's current generation is ready and its Pods have the class.
func (r release) settledIn(class string, t *testing.T) error {
	object := r.object()
	if err := world.Client.Get(t.Context(), client.ObjectKeyFromObject(object), object); err != nil {
		return err
	}
	if state := lineage.ReadRelease(object.Object); !state.Settled() || object.GetLabels()[policy.ClassLabel] != class {
		return fmt.Errorf("the release is %+v with labels %v", state, object.GetLabels())
	}
	for _, pod := range r.workers(t) {
		if pod.Spec.NodeSelector[zone] != class {
			return fmt.Errorf("Pod %s is still in %s", pod.Name, pod.Spec.NodeSelector[zone])
		}
	}
	return nil
}

// rolledBack returns nil once the Deployment has returned to dc1.
func (r release) rolledBack(t *testing.T) error {
	object := r.object()
	if err := world.Client.Get(t.Context(), client.ObjectKeyFromObject(object), object); err != nil {
		return err
	}
	conditions, _, err := unstructured.NestedSlice(object.Object, "status", "conditions")
	for _, entry := range conditions {
		if condition, _ := entry.(map[string]any); condition["type"] == "Remediated" && condition["status"] == "True" {
			return nil
		}
	}
	return fmt.Errorf("no rollback yet: %v (%v)", conditions, err)
}
