package restricted_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// serverAccountClient returns a client that authenticates as the webhook's ServiceAccount.
func serverAccountClient(t *testing.T) client.Client {
	t.Helper()
	config, err := cp.ConfigFor(platform.Account, "system:authenticated")
	objects.Must(t, err)
	c, err := client.New(config, client.Options{Scheme: scheme.Scheme})
	objects.Must(t, err)
	return c
}

// isDeniedByAccountPolicy reports whether admission, rather than RBAC, denied the server's request.
func isDeniedByAccountPolicy(err error) bool {
	return apierrors.IsForbidden(err) && (strings.Contains(err.Error(), "the affinity webhook may ") ||
		strings.Contains(err.Error(), "the affinity webhook's service account may "))
}

// The webhook's ServiceAccount may patch HelmReleases to have them derived again, but must not be
// able to change what they deploy. After mutation, a derived field cannot be distinguished from one
// that the caller sent.
func TestServerAccount_CannotChangeReleases(t *testing.T) {
	objects.Must(t, cp.CreateNamespace(t.Context(), "platform", nil))
	governed, server := newTenant(t, "robbed", nil).namespace, serverAccountClient(t)
	for _, namespace := range []string{governed, "platform"} {
		web := release("web", map[string]any{"namespace": namespace, "annotations": map[string]any{"affinity.cozystack.io/delivery": "postRenderer"}}, classValues("dc1"))
		objects.Must(t, env.Client.Create(t.Context(), web))
		for _, patch := range []string{
			`{"metadata":{"annotations":{"affinity.cozystack.io/delivered":"{\"places\":[{\"path\":[\"image\"]}]}"}}}`,
			`{"spec":{"values":{"image":"theirs"}}}`,
			`{"spec":{"postRenderers":[{"kustomize":{"images":[{"name":"web","newName":"theirs"}]}}]}}`,
		} {
			if err := server.Patch(t.Context(), web.DeepCopy(), mergePatch(patch)); !isDeniedByAccountPolicy(err) {
				t.Errorf("in %s, %s returned %v", namespace, patch, err)
			}
		}
	}
}

func TestServerAccount_CanTriggerDerivationOfChildRelease(t *testing.T) {
	a := newTenant(t, "touched", nil)
	app, part := release("app", nil, classValues("dc1")), release("part", map[string]any{
		"labels": map[string]any{"helm.toolkit.fluxcd.io/name": "app"}, "annotations": map[string]any{"affinity.cozystack.io/delivery": "postRenderer"}}, nil)
	a.tryCreate(app, part)
	a.tryPatch(app, mergePatch(`{"spec":{"values":{"affinityClass":"dc2"}}}`))
	a.waitUntil("the child release has the new class", func() error {
		objects.Must(t, a.user.Get(a.ctx, client.ObjectKeyFromObject(part), part))
		if text := fmt.Sprint(part.Object["spec"]); !strings.Contains(text, "dc2") {
			return errors.New(text)
		}
		return nil
	})
}

func TestServerAccount_WritesOnlyRecordConfigMaps(t *testing.T) {
	rendered, err := platform.Rendered(t.Context(), []string{"placementRecords.enabled=true"}, "rbac/placement-records.yaml")
	objects.Must(t, err)
	objects.Must(t, env.Apply(t.Context(), rendered...))
	server := serverAccountClient(t)
	configMap := func(name, prefix string) *corev1.ConfigMap {
		return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: platform.Namespace, Name: name, GenerateName: prefix}}
	}
	objects.Must(t, env.Client.Create(t.Context(), configMap("callers", "")))
	harness.Holds(t, "creating another ConfigMap is denied", func() bool {
		return isDeniedByAccountPolicy(server.Create(t.Context(), configMap("placements-affinity-webhook", ""), client.DryRunAll))
	})
	if err := server.Delete(t.Context(), configMap("callers", "")); !isDeniedByAccountPolicy(err) {
		t.Errorf("deleting another ConfigMap returned %v", err)
	}
	records := configMap("", "placements-")
	objects.Must(t, server.Create(t.Context(), records))
	objects.Must(t, server.Delete(t.Context(), records))
}
