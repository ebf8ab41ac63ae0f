package charts_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/reconcile"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Each test here waits for the Event that predicts a failure, makes the failure happen, and then
// follows the Event's advice.

func (r release) deliverByPod(t *testing.T) {
	t.Helper()
	r.patch(t, fmt.Sprintf(`{"metadata":{"annotations":{%q:"pod"}}}`, delivery.FormAnnotation))
}

func TestEvent_RunningChartIgnoresNewClass(t *testing.T) {
	t.Parallel()
	r := release{chart: small + "stateful", namespace: "ignores-class"}
	create(t, governedNamespace(r.namespace))
	r.bindVolume(t, "dc1")
	create(t, r.withClassAnnotation(""))
	r.awaitReady(t, "True", "succeeded")
	r.moveTo(t, "dc1", "")
	r.awaitMatchingEvent(t, reconcile.TemplatesViolateClass, "HelmRelease", "StatefulSet ignores-class/app.*"+delivery.FormAnnotation+"=pod")

	r.deleteScheduledWorkers(t)
	r.awaitMatchingEvent(t, "FailedCreate", "StatefulSet", `class "dc1"`)
	r.deliverByPod(t)
	r.awaitRunningIn(t, "dc1")
}

// The server finds an operator's resource through its Pods.
func TestEvent_OperatorResourceIgnoresNewClass(t *testing.T) {
	t.Parallel()
	r := release{chart: "db", namespace: "operator-ignores-class", annotations: map[string]string{delivery.FormAnnotation: "none"}}
	r.deployWithClass(t, "")
	harness.Eventually(t, func() error {
		if len(r.pods(t, "app-3")) == 0 {
			return fmt.Errorf("the last instance does not exist yet")
		}
		return nil
	})
	r.moveTo(t, "dc1", "")
	r.awaitMatchingEvent(t, reconcile.TemplatesViolateClass, "HelmRelease", "Cluster operator-ignores-class/app.*"+delivery.FormAnnotation+"=pod")
}

func TestEvent_ReleaseInUngovernedNamespace(t *testing.T) {
	useLabelledOnly(t)
	r, target := release{chart: small + "closed", namespace: "ungoverned-home"}, release{namespace: "governed-target"}
	object := r.withClassAnnotation("dc2")
	for field, value := range map[string]string{"targetNamespace": target.namespace, "releaseName": "app"} {
		if err := unstructured.SetNestedField(object.Object, value, "spec", field); err != nil {
			t.Fatal(err)
		}
	}
	create(t, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: r.namespace}}, governedNamespace(target.namespace), object)
	r.awaitMatchingEvent(t, reconcile.ClassNotDelivered, "HelmRelease", delivery.FormAnnotation+": pod")
	target.awaitMatchingEvent(t, "FailedCreate", "ReplicaSet", `class "dc2"`)
	r.deliverByPod(t)
	target.awaitRunningIn(t, "dc2")
}

// warningList collects the warnings of a client's requests.
type warningList []string

func (w *warningList) HandleWarningHeader(_ int, _, text string) { *w = append(*w, text) }

func TestEvent_ClassChangeLeavesVolumeBehind(t *testing.T) {
	t.Parallel()
	r := release{chart: small + "stateful", namespace: "volume-behind", annotations: byPod}
	create(t, governedNamespace(r.namespace))
	r.bindVolume(t, "dc2")
	create(t, r.withClassAnnotation("dc2"))
	r.awaitRunningIn(t, "dc2")

	var warnings warningList
	config, err := cp.RESTConfig()
	if err != nil {
		t.Fatal(err)
	}
	config.WarningHandler = &warnings
	user, err := client.New(config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	const conflict = "claim data-app-0 is bound to volume volume-behind in " + zone + "=dc2"
	harness.Eventually(t, func() error { // a loaded server may give up on the check
		r.moveTo(t, "dc2", "")
		move := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"annotations":{%q:"dc1"}}}`, policy.ClassAnnotation))
		if err := user.Patch(t.Context(), r.object(), move); err != nil {
			return err
		}
		if !slices.ContainsFunc(warnings, func(w string) bool { return strings.Contains(w, conflict) }) {
			return fmt.Errorf("warnings: %q", warnings)
		}
		return nil
	})
	r.awaitMatchingEvent(t, string(review.VolumeOutsideClass), "HelmRelease", conflict)

	harness.Eventually(t, func() error {
		r.deleteScheduledWorkers(t)
		for _, pod := range r.workers(t) {
			if slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Reason == corev1.PodReasonUnschedulable }) {
				return nil
			}
		}
		return fmt.Errorf("no Pod is unschedulable")
	})
	r.awaitMatchingEvent(t, string(review.VolumeOutsideClass), "StatefulSet", conflict)
}

// bindVolume creates the claim of the stateful chart's Pod, and a volume for it in a zone.
func (r release) bindVolume(t *testing.T, in string) {
	t.Helper()
	size, modes := corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}, []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}
	create(t, &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: r.namespace}, Spec: corev1.PersistentVolumeSpec{
		Capacity: size, AccessModes: modes, ClaimRef: &corev1.ObjectReference{Namespace: r.namespace, Name: "data-app-0"},
		PersistentVolumeSource: corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: "/data"}},
		NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
			MatchExpressions: []corev1.NodeSelectorRequirement{{Key: zone, Operator: corev1.NodeSelectorOpIn, Values: []string{in}}},
		}}}},
	}}, &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: r.namespace, Name: "data-app-0"}, Spec: corev1.PersistentVolumeClaimSpec{
		AccessModes: modes, Resources: corev1.VolumeResourceRequirements{Requests: size}, VolumeName: r.namespace, StorageClassName: new(""),
	}})
}
