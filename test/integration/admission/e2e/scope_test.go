package e2e_test

import (
	"context"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// The webhook is never called for system namespaces, even if they have the enforce label.
func TestScope_SkipsSystemNamespaces(t *testing.T) {
	setDenyLabel(t, metav1.NamespaceSystem)
	setDenyLabel(t, platform.Namespace)
	createNamespace(t, "addon", map[string]string{enforce: "deny", systemLabel: "true"})
	expectNoReviews(t, metav1.NamespaceSystem, platform.Namespace, "addon")
}

func TestLabelledOnly_SkipsNamespaceWithoutLabel(t *testing.T) {
	useOwnCluster(t, labelledOnly)
	expectNoReviews(t, createNamespace(t, "plain", nil))
}

// expectNoReviews checks that the API server does not call the webhook for the Pods of the namespaces.
func expectNoReviews(t *testing.T, spaces ...string) {
	t.Helper()
	governedWithClass(t, "asked") // created last: once it is enforced, the API server has seen the earlier labels too
	log := openAuditLog(t)
	harness.Eventually(t, func() error {
		if err := tryMissingOwner(t, "asked"); !apierrors.IsConflict(err) {
			return fmt.Errorf("a Pod with a broken owner in a governed namespace: %v", err)
		}
		return nil
	})
	for _, ns := range spaces {
		if err := tryMissingOwner(t, ns); err != nil {
			t.Errorf("a Pod with a broken owner in %s: %v", ns, err)
		}
	}
	for _, ns := range spaces {
		reviewed := log.podCreations(t, ns)
		if len(reviewed) == 0 {
			t.Errorf("the audit log knows of no Pod in %s", ns)
		}
		for _, notes := range reviewed {
			if len(notes) > 0 {
				t.Errorf("a Pod in %s was evaluated: %v", ns, notes)
			}
		}
	}
}

// tryMissingOwner creates, as a dry run, a Pod whose owner does not exist.
func tryMissingOwner(t *testing.T, in string) error {
	t.Helper()
	pod := podOf(in, "broken", owner("apps/v1", "ReplicaSet", "gone", "gone"))
	return env.Client.Create(t.Context(), pod, client.DryRunAll)
}

// setDenyLabel sets the enforce label of a namespace to deny until the test ends.
func setDenyLabel(t *testing.T, name string) {
	t.Helper()
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
	set := func(value string) {
		patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"labels":{"`+enforce+`":`+value+`}}}`))
		if err := env.Client.Patch(context.WithoutCancel(t.Context()), ns, patch); err != nil {
			t.Error(err)
		}
	}
	set(`"deny"`)
	t.Cleanup(func() { set("null") })
}
