package e2e_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// applyGuideExemption applies an exemption from the guide. It moves the expiry date, if there is
// one, into the future.
func applyGuideExemption(t *testing.T, name string) *unstructured.Unstructured {
	t.Helper()
	object := guideObjects(t)["AffinityExemption "+name]
	if _, ends, _ := unstructured.NestedString(object.Object, "spec", "expires"); ends {
		object.Object["spec"].(map[string]any)["expires"] = time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	}
	if err := env.Apply(t.Context(), object); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { remove(t, object) })
	return object
}

// podControlledBy creates the object and returns a Pod that it controls. The Pod has no node
// selector.
func podControlledBy(t *testing.T, object client.Object, labels map[string]string) *corev1.Pod {
	t.Helper()
	create(t, object)
	kind, err := env.Client.GroupVersionKindFor(object)
	if err != nil {
		t.Fatal(err)
	}
	ref := owner(kind.GroupVersion().String(), kind.Kind, object.GetName(), object.GetUID())
	ref.Controller = new(true)
	pod := podOf(object.GetNamespace(), object.GetName()+"-helper", ref)
	pod.Labels = labels
	return pod
}

func TestExemption_GuideExamples(t *testing.T) {
	ns := governed(t, "exempt")
	w := deploy(t, release{ns, "web", "dc1"}).inZone("dc1")
	installCRD(t, "challenges.acme.cert-manager.io", "Challenge")
	challenge := newObject("acme.cert-manager.io/v1", "Challenge", ns, "web-tls")
	challenge.SetLabels(w.release.fluxLabels())
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: w.meta(), Spec: corev1.PersistentVolumeClaimSpec{
		AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
	}}
	for _, test := range []struct {
		exemption, creator string
		pod                *corev1.Pod
	}{
		{"disk-importer", "system:serviceaccount:cdi:cdi-sa",
			podControlledBy(t, claim, map[string]string{"app": "containerized-data-importer"})},
		{"acme-solver", "system:serviceaccount:cert-manager:cert-manager",
			podControlledBy(t, challenge, map[string]string{"acme.cert-manager.io/http01-solver": "true"})},
		{"hotplug", "system:serviceaccount:kubevirt:kubevirt-controller",
			podControlledBy(t, w.pod(), map[string]string{"kubevirt.io": "hotplug-disk"})},
	} {
		t.Run(test.exemption, func(t *testing.T) {
			platform, _ := newRecordingClient(t, test.creator)
			if !isDeniedByClass(t, platform, test.pod) {
				t.Fatal("before it is exempt the Pod is admitted")
			}
			reason, _, _ := unstructured.NestedString(applyGuideExemption(t, test.exemption).Object, "spec", "reason")
			log := openAuditLog(t)
			// No wait is needed: exemptions are read live before a denial.
			if isDeniedByClass(t, platform, test.pod) {
				t.Error("the Pod is denied for the exempt creator")
			}
			want := []map[string]string{{"verdict": "Allowed", "reason": "Exempt", "class": "dc1", "release": "exempt/web", "exempt": test.exemption + ": " + reason}}
			if diff := cmp.Diff(want, log.podCreations(t, ns)); diff != "" {
				t.Errorf("audit annotations, (-want +got):\n%s", diff)
			}
			if !isDeniedByClass(t, env.Client, test.pod) {
				t.Error("the Pod is admitted for somebody else")
			}
			if !isDeniedByClass(t, platform, deploy(t, release{ns, "not-" + test.exemption, "dc1"}).pod()) {
				t.Error("another Pod of the same creator is admitted")
			}
		})
	}
}

// isDeniedByClass creates the Pod as a dry run and reports whether it is denied for violating class
// dc1.
func isDeniedByClass(t *testing.T, c client.Client, pod *corev1.Pod) bool {
	t.Helper()
	err := c.Create(t.Context(), pod.DeepCopy(), client.DryRunAll)
	if err != nil && !apierrors.HasStatusCause(err, verdict.CauseViolation) {
		t.Fatalf("create Pod %s: %v", pod.Name, err)
	}
	return err != nil
}

// Any Pod in a governed namespace can run as one of its ServiceAccounts, so a tenant could use such
// an exemption.
func TestExemption_IgnoresAccountsOfGovernedNamespaces(t *testing.T) {
	t.Parallel()
	ns, free := governed(t, "exempt-governed"), createNamespace(t, "exempt-free", nil)
	pod := deploy(t, release{ns, "web", "dc1"}).pod()
	exemption := newExemption("accounts", "system:serviceaccount:"+ns+":*", "system:serviceaccount:"+free+":*")
	create(t, exemption)
	t.Cleanup(func() { remove(t, exemption) })
	for creator, want := range map[string]bool{ns: true, free: false} {
		c, _ := newRecordingClient(t, "system:serviceaccount:"+creator+":default")
		if isDeniedByClass(t, c, pod) != want {
			t.Errorf("a ServiceAccount of %s: denied %v, want %v", creator, !want, want)
		}
	}
}

func TestExemption_Expires(t *testing.T) {
	ns := governed(t, "exempt-ends")
	pod := deploy(t, release{ns, "web", "dc1"}).pod()
	exemption := newExemption("ends", "jane")
	end := metav1.NewTime(time.Now().Add(4 * time.Second).Truncate(time.Second))
	exemption.Spec.Expires = &end
	create(t, exemption)
	t.Cleanup(func() { remove(t, exemption) })
	jane, _ := newRecordingClient(t, "jane")
	if isDeniedByClass(t, jane, pod) && time.Now().Before(end.Time) {
		t.Error("the Pod is denied before the exemption ends")
	}
	awaitActive(t, exemption, metav1.ConditionFalse, "Expired")
	if time.Now().Before(end.Time) {
		t.Error("the exemption expired before its time")
	}
	if !isDeniedByClass(t, jane, pod) {
		t.Error("the Pod is admitted after the exemption has expired")
	}
	out, errOut, err := kubectl(t, "", "get", "affinityexemptions", "ends", "-o", "wide")
	for _, want := range []string{"CREATOR", "REASON", "EXPIRES", `["jane"]`, "it is a test", end.UTC().Format(time.RFC3339), "False"} {
		if err != nil || !strings.Contains(out, want) {
			t.Errorf("kubectl get affinityexemptions does not show %q: %v\n%s%s", want, err, out, errOut)
		}
	}
	end = metav1.NewTime(time.Now().Add(time.Hour))
	patch := client.RawPatch("application/merge-patch+json", fmt.Appendf(nil, `{"spec":{"expires":%q}}`, end.UTC().Format(time.RFC3339)))
	if err := env.Client.Patch(t.Context(), exemption, patch); err != nil {
		t.Fatal(err)
	}
	awaitActive(t, exemption, metav1.ConditionTrue, "InForce")
}

func awaitActive(t *testing.T, exemption *v1alpha1.AffinityExemption, status metav1.ConditionStatus, reason string) {
	t.Helper()
	now := &v1alpha1.AffinityExemption{}
	harness.Eventually(t, func() error {
		if err := env.Client.Get(context.WithoutCancel(t.Context()), client.ObjectKeyFromObject(exemption), now); err != nil {
			return err
		}
		if c := meta.FindStatusCondition(now.Status.Conditions, "Active"); c == nil || c.Status != status || c.Reason != reason {
			return fmt.Errorf("the condition of AffinityExemption %s is %+v", exemption.Name, c)
		}
		return nil
	})
}

func newExemption(name string, usernames ...string) *v1alpha1.AffinityExemption {
	e := &v1alpha1.AffinityExemption{}
	e.Name, e.Spec.Usernames, e.Spec.Reason = name, usernames, "it is a test"
	return e
}
