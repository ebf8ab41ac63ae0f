package envtest

import (
	"context"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// account is the server's user name in config/.
const account = "system:serviceaccount:affinity-system:affinity-webhook"

// patchers is a group with every RBAC permission on HelmReleases and AffinityClasses, so that a
// denial can only come from admission.
const patchers = "patchers-of-what-is-confined"

// installServerRestrictions installs the policies that restrict the server's account, and waits
// until they deny creating probe.
func installServerRestrictions(t *testing.T, probe client.Object) {
	t.Helper()
	c := adminClient(t)
	for _, o := range defaultManifests(t) {
		if strings.HasPrefix(o.GetKind(), "ValidatingAdmissionPolicy") && !strings.HasSuffix(o.GetName(), "-namespace-labels") {
			createForTest(t, c, o)
		}
	}
	createForTest(t, c, &rbacv1.ClusterRole{
		ObjectMeta: metav1.ObjectMeta{Name: patchers},
		Rules: []rbacv1.PolicyRule{
			{APIGroups: []string{"helm.toolkit.fluxcd.io"}, Resources: []string{"helmreleases", "helmreleases/status"}, Verbs: []string{"*"}},
			{APIGroups: []string{"cozystack.io"}, Resources: []string{"affinityclasses", "affinityclasses/status"}, Verbs: []string{"*"}},
		},
	})
	createForTest(t, c, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: patchers},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: patchers},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.GroupKind, Name: patchers}},
	})
	server := clientAs(t, account, patchers)
	harness.Holds(t, "the policy takes effect", func() bool {
		return isRestrictionDenial(server.Create(t.Context(), probe, client.DryRunAll))
	})
}

// isRestrictionDenial reports whether one of those policies denied the request.
func isRestrictionDenial(err error) bool {
	return apierrors.IsForbidden(err) && strings.Contains(err.Error(), "the affinity webhook ")
}

func helmRelease(name string) *unstructured.Unstructured {
	release := objects.Release("default", name, map[string]any{
		"interval": "5m", "chartRef": map[string]any{"kind": "HelmChart", "name": "web"},
		"values": map[string]any{"replicas": int64(3), "affinityClass": "dc1", "_scheduling": map[string]any{"affinityClass": "dc1"}, "former": map[string]any{"nodeSelector": map[string]any{"zone": "dc1"}}},
	})
	release.SetLabels(map[string]string{"apps.cozystack.io/affinity-class": "dc1", "team": "a"})
	release.SetAnnotations(map[string]string{"affinity.cozystack.io/class": "dc1", "affinity.cozystack.io/class-source": "parent", "note": "n",
		"affinity.cozystack.io/delivered": `{"class":{},"places":[{"path":["former","nodeSelector"],"part":"nodeSelector"}]}`})
	release.SetOwnerReferences([]metav1.OwnerReference{{APIVersion: "v1", Kind: "ConfigMap", Name: "owner", UID: "1"}})
	release.SetFinalizers([]string{"finalizers.fluxcd.io"})
	return release
}

// installTouchWebhook installs the webhook that restricts the server's HelmRelease patches. No
// server runs, so a request that matches its conditions fails.
func installTouchWebhook(t *testing.T, release *unstructured.Unstructured) {
	t.Helper()
	installServerRestrictions(t, classWithFinalizers("probe"))
	createForTest(t, adminClient(t), release)
	for _, o := range defaultManifests(t) {
		if strings.HasSuffix(o.GetName(), "-release-touch") {
			createForTest(t, adminClient(t), o)
		}
	}
	harness.Holds(t, "the webhook takes effect", func() bool {
		return isTouchDenial(dryRunPatch(t, clientAs(t, account, patchers), release.GetName(), `{"spec":{"suspend":true}}`))
	})
}

func isTouchDenial(err error) bool {
	return err != nil && strings.Contains(err.Error(), `failed calling webhook "release-touch.affinity.cozystack.io"`)
}

func dryRunPatch(t *testing.T, c client.Client, release, patch string) error {
	return c.Patch(t.Context(), helmRelease(release), client.RawPatch(types.MergePatchType, []byte(patch)), client.DryRunAll)
}

const touch = `{"metadata":{"annotations":{"affinity.cozystack.io/resolve":"now"}}}`

var forbiddenPatches = map[string]string{
	"records a delivery":         `{"metadata":{"annotations":{"affinity.cozystack.io/delivered":"{}"}}}`,
	"sets the previous class":    `{"metadata":{"annotations":{"affinity.cozystack.io/previous-class":"-"}}}`,
	"touches and names a class":  `{"metadata":{"annotations":{"affinity.cozystack.io/resolve":"now","affinity.cozystack.io/class":"dc2"}}}`,
	"removes another annotation": `{"metadata":{"annotations":{"note":null}}}`,
	"removes all annotations":    `{"metadata":{"annotations":null}}`,
	"sets the class label":       `{"metadata":{"labels":{"apps.cozystack.io/affinity-class":"dc2"}}}`,
	"removes all labels":         `{"metadata":{"labels":null}}`,
	"changes the owners":         `{"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"ConfigMap","name":"other","uid":"2"}]}}`,
	"removes the finalizer":      `{"metadata":{"finalizers":null}}`,
	"sets another chart":         `{"spec":{"chartRef":{"name":"db"}}}`,
	"changes _scheduling":        `{"spec":{"values":{"_scheduling":{"affinityClass":"dc2"}}}}`,
	"changes a delivered value":  `{"spec":{"values":{"former":{"image":"i"}}}}`,
	"removes all values":         `{"spec":{"values":null}}`,
	"adds a post-renderer":       `{"spec":{"postRenderers":[{"kustomize":{"patches":[]}}]}}`,
}

func TestReleaseTouch_ServerMayChangeOnlyResolveAnnotation(t *testing.T) {
	installTouchWebhook(t, releaseWithCleanup(t, "confined"))
	server, somebody := clientAs(t, account, patchers), clientAs(t, "somebody", patchers)
	if err := dryRunPatch(t, server, "confined", touch); err != nil {
		t.Errorf("a touch is denied: %v", err)
	}
	for name, patch := range forbiddenPatches {
		if err := dryRunPatch(t, server, "confined", patch); !isTouchDenial(err) {
			t.Errorf("%s: got %v", name, err)
		}
		if err := dryRunPatch(t, somebody, "confined", patch); err != nil {
			t.Errorf("%s: another user is denied too: %v", name, err)
		}
	}
}

// releaseWithCleanup returns a HelmRelease whose finalizer is removed when the test ends.
func releaseWithCleanup(t *testing.T, name string) *unstructured.Unstructured {
	t.Helper()
	t.Cleanup(func() {
		patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))
		if err := client.IgnoreNotFound(adminClient(t).Patch(context.Background(), helmRelease(name), patch)); err != nil {
			t.Error(err)
		}
	})
	return helmRelease(name)
}

func TestReleaseTouch_ReleaseWithoutAnnotations(t *testing.T) {
	bare := releaseWithCleanup(t, "bare")
	bare.SetAnnotations(nil)
	installTouchWebhook(t, bare)
	if err := dryRunPatch(t, clientAs(t, account, patchers), "bare", touch); err != nil {
		t.Error(err)
	}
}
