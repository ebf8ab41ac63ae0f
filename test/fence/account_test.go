package fence_test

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

	"github.com/cozystack/affinityclass/test/harness"
	"github.com/cozystack/affinityclass/test/platform"
)

// thief has the token of the server's account.
func thief(t *testing.T) client.Client {
	t.Helper()
	config, err := cp.ConfigFor(platform.Account, "system:authenticated")
	must(t, err)
	c, err := client.New(config, client.Options{Scheme: scheme.Scheme})
	must(t, err)
	return c
}

func beyondTheAccount(err error) bool {
	return apierrors.IsForbidden(err) && strings.Contains(err.Error(), "the affinity webhook ")
}

// What admission derives of a release cannot be told, afterwards, from what was sent.
func TestTheServersTokenDeploysNothing(t *testing.T) {
	must(t, cp.CreateNamespace(t.Context(), "platform", nil))
	governed, stolen := enter(t, "robbed", nil).namespace, thief(t)
	for _, namespace := range []string{governed, "platform"} {
		web := release("web", map[string]any{"namespace": namespace, "annotations": map[string]any{"affinity.cozystack.io/delivery": "postRenderer"}}, class("dc1"))
		must(t, world.Client.Create(t.Context(), web))
		for _, patch := range []string{
			`{"metadata":{"annotations":{"affinity.cozystack.io/delivered":"{\"places\":[{\"path\":[\"image\"]}]}"}}}`,
			`{"spec":{"values":{"image":"theirs"}}}`,
			`{"spec":{"postRenderers":[{"kustomize":{"images":[{"name":"web","newName":"theirs"}]}}]}}`,
		} {
			if err := stolen.Patch(t.Context(), web.DeepCopy(), merged(patch)); !beyondTheAccount(err) {
				t.Errorf("in %s, %s is answered with %v", namespace, patch, err)
			}
		}
	}
}

func TestATouchHasAReleaseDerivedAnew(t *testing.T) {
	a := enter(t, "touched", nil)
	app, part := release("app", nil, class("dc1")), release("part", map[string]any{
		"labels": map[string]any{"helm.toolkit.fluxcd.io/name": "app"}, "annotations": map[string]any{"affinity.cozystack.io/delivery": "postRenderer"}}, nil)
	a.try(app, part)
	a.change(app, merged(`{"spec":{"values":{"affinityClass":"dc2"}}}`))
	a.until("the part has followed", func() error {
		must(t, a.user.Get(a.ctx, client.ObjectKeyFromObject(part), part))
		if text := fmt.Sprint(part.Object["spec"]); !strings.Contains(text, "dc2") {
			return errors.New(text)
		}
		return nil
	})
}

func TestTheServersTokenReplacesNoConfigMapButRecords(t *testing.T) {
	objects, err := platform.Rendered(t.Context(), []string{"placementRecords.enabled=true"}, "rbac/placement-records.yaml")
	must(t, err)
	must(t, world.Apply(t.Context(), objects...))
	stolen := thief(t)
	configMap := func(name, prefix string) *corev1.ConfigMap {
		return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: platform.Namespace, Name: name, GenerateName: prefix}}
	}
	must(t, world.Client.Create(t.Context(), configMap("callers", "")))
	harness.Holds(t, "another is not made", func() bool {
		return beyondTheAccount(stolen.Create(t.Context(), configMap("placements-affinity-webhook", ""), client.DryRunAll))
	})
	if err := stolen.Delete(t.Context(), configMap("callers", "")); !beyondTheAccount(err) {
		t.Errorf("the deletion of another is answered with %v", err)
	}
	records := configMap("", "placements-")
	must(t, stolen.Create(t.Context(), records))
	must(t, stolen.Delete(t.Context(), records))
}
