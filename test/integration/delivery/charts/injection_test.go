package charts_test

import (
	"fmt"
	"maps"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

func create(t *testing.T, objects ...client.Object) {
	t.Helper()
	for _, object := range objects {
		if err := world.Client.Create(t.Context(), object); err != nil {
			t.Fatal(err)
		}
	}
}

func governedNamespace(name string) *corev1.Namespace {
	return &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: withoutInjection()}}
}

// withClassAnnotation returns the HelmRelease with its annotations and without a class label. It names the class,
// unless that is empty.
func (r release) withClassAnnotation(class string) *unstructured.Unstructured {
	object, annotations := r.object(), map[string]string{}
	if maps.Copy(annotations, r.annotations); class != "" {
		annotations[policy.ClassAnnotation] = class
	}
	object.SetLabels(nil)
	object.SetAnnotations(annotations)
	return object
}

// awaitSchedulingValue waits until the release's values have, or do not have, _scheduling.
func (r release) awaitSchedulingValue(t *testing.T, want bool) {
	t.Helper()
	harness.Eventually(t, func() error {
		object := r.object()
		if err := world.Client.Get(t.Context(), client.ObjectKeyFromObject(object), object); err != nil {
			return err
		}
		if _, found, _ := unstructured.NestedMap(object.Object, "spec", "values", delivery.SchedulingKey); found != want {
			return fmt.Errorf("the values have %s: %t", delivery.SchedulingKey, found)
		}
		return nil
	})
}

// deleteScheduledWorkers deletes the release's Pods that have a node, as a drain would.
func (r release) deleteScheduledWorkers(t *testing.T) {
	t.Helper()
	for _, pod := range r.workers(t) {
		if pod.Spec.NodeName == "" {
			continue
		}
		if err := world.Client.Delete(t.Context(), &pod); client.IgnoreNotFound(err) != nil {
			t.Fatal(err)
		}
	}
}

func (r release) setInjection(t *testing.T, on bool) {
	t.Helper()
	patch := fmt.Appendf(nil, `{"metadata":{"labels":{%q:"%t"}}}`, policy.InjectLabel, on)
	if err := world.Client.Patch(t.Context(), governedNamespace(r.namespace), client.RawPatch(types.MergePatchType, patch)); err != nil {
		t.Fatal(err)
	}
}

var byPod = map[string]string{delivery.FormAnnotation: string(delivery.Pod)}

func TestDeliveryPod_PodsMoveWhenRecreated(t *testing.T) {
	t.Parallel()
	r := release{chart: small + "closed", namespace: "form-pod", annotations: byPod}
	r.deployWithClass(t, "dc1")
	r.awaitRunningIn(t, "dc1")
	r.moveTo(t, "dc2", "")
	harness.Eventually(t, func() error { // the server's cache must have the new class
		if pods := r.workers(t); len(pods) == 1 && pods[0].Spec.NodeName == "dc2" {
			return nil
		}
		r.deleteScheduledWorkers(t)
		return fmt.Errorf("no Pod runs in dc2")
	})
	r.assertNoDenials(t)
	r.assertNothingDerived(t)
}

func TestInjection_ReleaseTakesNamespaceDefault(t *testing.T) {
	t.Parallel()
	class := objects.Class("by-namespace", map[string]string{zone: "dc2"})
	r := release{chart: small + "closed", namespace: "namespace-default"}
	namespace := governedNamespace(r.namespace)
	namespace.Labels[policy.InjectLabel], namespace.Annotations = "true", map[string]string{policy.DefaultClassAnnotation: class.Name}
	create(t, class, namespace, r.withClassAnnotation(""))
	r.awaitReady(t, "True", "succeeded")
	r.awaitRunningIn(t, "dc2")
	harness.Eventually(t, func() error {
		view := &v1alpha1.NamespaceAffinity{}
		if err := world.Client.Get(t.Context(), client.ObjectKey{Namespace: r.namespace, Name: v1alpha1.NamespaceAffinityName}, view); err != nil {
			return err
		}
		if err := world.Client.Get(t.Context(), client.ObjectKeyFromObject(class), class); err != nil {
			return err
		}
		if !view.Status.Inject || !maps.Equal(view.Status.Annotations, namespace.Annotations) || class.Status.Namespaces != 1 || class.Status.Releases != 1 {
			return fmt.Errorf("the NamespaceAffinity has %+v, and the class %+v", view.Status, class.Status)
		}
		return nil
	})
}

// Turning injection on frees a release whose schema rejects _scheduling, and turning it off delivers
// the value again. Neither needs an edit of the release.
func TestInjection_ReleasesFollowNamespaceLabel(t *testing.T) {
	t.Parallel()
	r := release{chart: small + "closed", namespace: "injection-label"}
	create(t, governedNamespace(r.namespace), r.withClassAnnotation("dc1"))
	r.awaitEvent(t, "SchemaClosed", "HelmRelease", delivery.ClosedSchemaAdvice)
	r.setInjection(t, true)
	r.awaitReady(t, "True", "succeeded")
	r.awaitRunningIn(t, "dc1")
	r.setInjection(t, false)
	r.awaitSchedulingValue(t, true)
}

// The server's configuration has this chart only by the name in its Chart.yaml.
func TestDeliveryConfig_MatchesChartNameInStatus(t *testing.T) {
	t.Parallel()
	r := release{chart: small + "renamed", namespace: "chart-name"}
	create(t, governedNamespace(r.namespace), r.withClassAnnotation("dc2"))
	r.awaitSchedulingValue(t, false)
	r.awaitRunningIn(t, "dc2")
}

func TestCozyLib_SpreadsEachRevision(t *testing.T) {
	t.Parallel()
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "spread"}}
	in := func(zones ...string) v1alpha1.NodeSelectorTerm {
		return v1alpha1.NodeSelectorTerm{MatchExpressions: []v1alpha1.NodeSelectorRequirement{{Key: zone, Operator: corev1.NodeSelectorOpIn, Values: zones}}}
	}
	class.Spec.NodeSelectorTerms = []v1alpha1.NodeSelectorTerm{in("dc1", "dc2")}
	class.Spec.PreferredNodeSelectorTerms = []v1alpha1.PreferredNodeSelectorTerm{{Weight: 100, Preference: in("dc2")}} // without spread, all Pods would go there
	class.Spec.TopologySpread = []v1alpha1.TopologySpread{{TopologyKey: zone, MaxSkew: 1, WhenUnsatisfiable: corev1.DoNotSchedule}}
	create(t, class)
	r := release{chart: small + "spread", namespace: "spread"}
	r.deployWithClass(t, class.Name)
	for _, image := range []string{"registry.example.org/main:1", "registry.example.org/main:2"} {
		r.patch(t, fmt.Sprintf(`{"spec":{"values":{"image":%q}}}`, image))
		harness.Eventually(t, func() error {
			counts := map[string]int{}
			for _, pod := range r.workers(t) {
				if pod.Spec.Containers[0].Image != image || len(pod.Spec.Affinity.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution) != 1 {
					return fmt.Errorf("Pod %s has the old image or no preference", pod.Name)
				}
				counts[pod.Spec.NodeName]++
			}
			if !maps.Equal(counts, map[string]int{"dc1": 2, "dc2": 2}) {
				return fmt.Errorf("Pods per node: %v", counts)
			}
			return nil
		})
	}
}
