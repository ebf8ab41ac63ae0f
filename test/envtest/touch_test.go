package envtest

import (
	"context"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/harness"
)

// account is the server's, as config/ has it.
const account = "system:serviceaccount:affinity-system:affinity-webhook"

// patchers may do everything to HelmReleases and AffinityClasses, as far as roles go: what
// is refused here is refused by a policy.
const patchers = "patchers-of-what-is-confined"

// confined installs what confines the server's account; probe is an object that it may not
// create.
func confined(t *testing.T, probe client.Object) {
	t.Helper()
	c := admin(t)
	for _, o := range installation(t) {
		if strings.HasPrefix(o.GetKind(), "ValidatingAdmissionPolicy") && !strings.HasSuffix(o.GetName(), "-namespace-labels") {
			keep(t, c, o)
		}
	}
	keep(t, c, &rbacv1.ClusterRole{
		ObjectMeta: metav1.ObjectMeta{Name: patchers},
		Rules: []rbacv1.PolicyRule{
			{APIGroups: []string{"helm.toolkit.fluxcd.io"}, Resources: []string{"helmreleases", "helmreleases/status"}, Verbs: []string{"*"}},
			{APIGroups: []string{"cozystack.io"}, Resources: []string{"affinityclasses", "affinityclasses/status"}, Verbs: []string{"*"}},
		},
	})
	keep(t, c, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: patchers},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: patchers},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.GroupKind, Name: patchers}},
	})
	server := as(t, account, patchers)
	harness.Holds(t, "the policy is heeded", func() bool {
		return beyond(server.Create(t.Context(), probe, client.DryRunAll))
	})
}

// beyond says whether the policy refused: what was done is beyond the account.
func beyond(err error) bool {
	return apierrors.IsForbidden(err) && strings.Contains(err.Error(), "the affinity webhook ")
}

func helmRelease(name string) *unstructured.Unstructured {
	release := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{
		"interval": "5m", "chartRef": map[string]any{"kind": "HelmChart", "name": "web"},
		"values": map[string]any{"replicas": int64(3), "affinityClass": "dc1", "_scheduling": map[string]any{"affinityClass": "dc1"}, "former": map[string]any{"nodeSelector": map[string]any{"zone": "dc1"}}},
	}}}
	release.SetGroupVersionKind(schema.GroupVersionKind{Group: "helm.toolkit.fluxcd.io", Version: "v2", Kind: "HelmRelease"})
	release.SetNamespace("default")
	release.SetName(name)
	release.SetLabels(map[string]string{"apps.cozystack.io/affinity-class": "dc1", "team": "a"})
	release.SetAnnotations(map[string]string{"affinity.cozystack.io/class": "dc1", "affinity.cozystack.io/class-source": "parent", "note": "n",
		"affinity.cozystack.io/delivered": `{"class":{},"places":[{"path":["former","nodeSelector"],"part":"nodeSelector"}]}`})
	release.SetOwnerReferences([]metav1.OwnerReference{{APIVersion: "v1", Kind: "ConfigMap", Name: "owner", UID: "1"}})
	release.SetFinalizers([]string{"finalizers.fluxcd.io"})
	return release
}

// onlyTouches installs what confines the server's account on releases. Nobody answers it here.
func onlyTouches(t *testing.T, release *unstructured.Unstructured) {
	t.Helper()
	confined(t, held("probe"))
	keep(t, admin(t), release)
	for _, o := range installation(t) {
		if strings.HasSuffix(o.GetName(), "-release-touch") {
			keep(t, admin(t), o)
		}
	}
	harness.Holds(t, "the webhook is heeded", func() bool {
		return beyondATouch(try(t, as(t, account, patchers), release.GetName(), `{"spec":{"suspend":true}}`))
	})
}

func beyondATouch(err error) bool {
	return err != nil && strings.Contains(err.Error(), `failed calling webhook "release-touch.affinity.cozystack.io"`)
}

func try(t *testing.T, c client.Client, release, patch string) error {
	return c.Patch(t.Context(), helmRelease(release), client.RawPatch(types.MergePatchType, []byte(patch)), client.DryRunAll)
}

const touch = `{"metadata":{"annotations":{"affinity.cozystack.io/resolve":"now"}}}`

var beyondTouches = map[string]string{
	"records a delivery":          `{"metadata":{"annotations":{"affinity.cozystack.io/delivered":"{}"}}}`,
	"names a former class":        `{"metadata":{"annotations":{"affinity.cozystack.io/previous-class":"-"}}}`,
	"touches and names a class":   `{"metadata":{"annotations":{"affinity.cozystack.io/resolve":"now","affinity.cozystack.io/class":"dc2"}}}`,
	"removes another annotation":  `{"metadata":{"annotations":{"note":null}}}`,
	"removes all annotations":     `{"metadata":{"annotations":null}}`,
	"sets the class label":        `{"metadata":{"labels":{"apps.cozystack.io/affinity-class":"dc2"}}}`,
	"removes all labels":          `{"metadata":{"labels":null}}`,
	"changes the owners":          `{"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"ConfigMap","name":"other","uid":"2"}]}}`,
	"removes the finalizer":       `{"metadata":{"finalizers":null}}`,
	"sets another chart":          `{"spec":{"chartRef":{"name":"db"}}}`,
	"writes what is derived":      `{"spec":{"values":{"_scheduling":{"affinityClass":"dc2"}}}}`,
	"writes where a class went":   `{"spec":{"values":{"former":{"image":"i"}}}}`,
	"removes all values":          `{"spec":{"values":null}}`,
	"has the chart rendered anew": `{"spec":{"postRenderers":[{"kustomize":{"patches":[]}}]}}`,
}

func TestTheServerSendsOfAReleaseOnlyATouch(t *testing.T) {
	onlyTouches(t, releasable(t, "confined"))
	server, somebody := as(t, account, patchers), as(t, "somebody", patchers)
	if err := try(t, server, "confined", touch); err != nil {
		t.Errorf("a touch is refused: %v", err)
	}
	for name, patch := range beyondTouches {
		if err := try(t, server, "confined", patch); !beyondATouch(err) {
			t.Errorf("%s: the answer is %v", name, err)
		}
		if err := try(t, somebody, "confined", patch); err != nil {
			t.Errorf("%s: it concerns others: %v", name, err)
		}
	}
}

// releasable is a release that can be deleted in the end: without its finalizer.
func releasable(t *testing.T, name string) *unstructured.Unstructured {
	t.Helper()
	t.Cleanup(func() {
		patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))
		if err := client.IgnoreNotFound(admin(t).Patch(context.Background(), helmRelease(name), patch)); err != nil {
			t.Error(err)
		}
	})
	return helmRelease(name)
}

func TestTheServerTouchesAReleaseWithoutAnnotations(t *testing.T) {
	bare := releasable(t, "bare")
	bare.SetAnnotations(nil)
	onlyTouches(t, bare)
	if err := try(t, as(t, account, patchers), "bare", touch); err != nil {
		t.Error(err)
	}
}
