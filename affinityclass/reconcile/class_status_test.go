package reconcile

import (
	"context"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/tools/record"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	ctrlreconcile "sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// fixedReferrers reports the same number of live referrers for every class.
type fixedReferrers int

func (r fixedReferrers) Referrers(context.Context, string, int) ([]string, int, error) {
	return nil, int(r), nil
}

// stateOf returns a State with the classes that the client has.
func stateOf(t *testing.T, c client.Client) *state.State {
	t.Helper()
	s := state.New(state.Options{Extent: state.TagsOnly, Whole: []schema.GroupKind{state.AffinityClass, state.AffinityExemption, state.Node}})
	var list v1alpha1.AffinityClassList
	if err := c.List(t.Context(), &list); err != nil {
		t.Fatal(err)
	}
	for i := range list.Items {
		if err := s.Set(state.AffinityClass, &list.Items[i]); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func TestClassReconciler_KeepsFinalizerWhileInUse(t *testing.T) {
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "dc1"}}
	class.Spec.NodeSelector = map[string]string{"zone": "dc1"}
	c := fake.NewClientBuilder().WithScheme(newScheme(t)).WithStatusSubresource(class).WithObjects(class).Build()
	usage := NewUsage()
	for _, step := range []struct {
		name             string
		do               func()
		live             fixedReferrers
		releases, tenant int32
		namespaces       int32
		held             bool
	}{
		{name: "nobody refers to it", do: func() {}},
		{name: "a tenant does", do: func() { usage.SetTenant("tenant-root/acme", []string{"dc1"}) }, tenant: 1, held: true},
		{name: "a release does, too", do: func() { usage.Set("shop/web", "dc1") }, releases: 1, tenant: 1, held: true},
		{name: "the tenant no longer does", do: func() { usage.SetTenant("tenant-root/acme", nil) }, releases: 1, held: true},
		{name: "nobody is counted any more, but one is found", do: func() { usage.Set("shop/web", "") }, live: 1, held: true},
		{name: "nobody is found", do: func() {}},
		{name: "a namespace refers to it twice", do: func() { usage.SetNamespace("shop", []string{"dc1", "dc1"}) }, namespaces: 1, held: true},
		{name: "the namespace is deleted", do: func() { usage.SetNamespace("shop", nil) }},
	} {
		step.do()
		reconciler := &classReconciler{state: stateOf(t, c), writer: c, usage: usage, live: step.live, recorder: record.NewFakeRecorder(10)}
		if _, err := reconciler.Reconcile(t.Context(), ctrlreconcile.Request{NamespacedName: client.ObjectKeyFromObject(class)}); err != nil {
			t.Fatalf("%s: %v", step.name, err)
		}
		if err := c.Get(t.Context(), client.ObjectKeyFromObject(class), class); err != nil {
			t.Fatal(err)
		}
		if class.Status.Releases != step.releases || class.Status.Tenants != step.tenant || class.Status.Namespaces != step.namespaces || slices.Contains(class.Finalizers, InUse) != step.held {
			t.Errorf("%s: %d releases, %d tenants, %d namespaces, finalizers %v", step.name, class.Status.Releases, class.Status.Tenants, class.Status.Namespaces, class.Finalizers)
		}
	}
}

func TestClassReconciler_TenantBlocksDeletion(t *testing.T) {
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "dc1"}}
	c := fake.NewClientBuilder().WithScheme(newScheme(t)).WithStatusSubresource(class).WithObjects(class).Build()
	usage := NewUsage()
	reconcile := func() error {
		t.Helper()
		reconciler := &classReconciler{state: stateOf(t, c), writer: c, usage: usage, live: fixedReferrers(0), recorder: record.NewFakeRecorder(10)}
		if _, err := reconciler.Reconcile(t.Context(), ctrlreconcile.Request{NamespacedName: client.ObjectKeyFromObject(class)}); err != nil {
			t.Fatal(err)
		}
		return c.Get(t.Context(), client.ObjectKeyFromObject(class), class)
	}
	usage.SetTenant("tenant-root/acme", []string{"dc1"})
	if err := reconcile(); err != nil {
		t.Fatal(err)
	}
	if err := c.Delete(t.Context(), class); err != nil {
		t.Fatal(err)
	}
	if err := reconcile(); err != nil || class.DeletionTimestamp == nil {
		t.Fatalf("the finalizer did not block deletion: %v", err)
	}
	usage.SetTenant("tenant-root/acme", nil)
	if err := reconcile(); !apierrors.IsNotFound(err) {
		t.Errorf("the class was not deleted: %v", err)
	}
}

func TestClassReconciler_CountsUntaintedNodes(t *testing.T) {
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "gpu"}}
	class.Spec.NodeSelector = map[string]string{"pool": "gpu"}
	c := fake.NewClientBuilder().WithScheme(newScheme(t)).WithStatusSubresource(class).WithObjects(class).Build()
	exclusive := &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "gpu", Effect: corev1.TaintEffectNoSchedule}}}
	for _, step := range []struct {
		exclusive *v1alpha1.Exclusive
		effect    corev1.TaintEffect // of the taint on the class's node
		untainted int32
		reason    string
	}{
		{exclusive, corev1.TaintEffectPreferNoSchedule, 1, TaintsMissing},
		{exclusive, corev1.TaintEffectNoSchedule, 0, NodesTainted},
		{nil, corev1.TaintEffectPreferNoSchedule, 0, ""},
	} {
		class.Spec.Exclusive = step.exclusive
		inside := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a", Labels: class.Spec.NodeSelector}}
		inside.Spec.Taints = []corev1.Taint{{Key: "gpu", Value: "any", Effect: step.effect}}
		if err := c.Update(t.Context(), class); err != nil {
			t.Fatal(err)
		}
		s := stateOf(t, c)
		if err := s.Set(state.Node, inside, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "outside"}}); err != nil {
			t.Fatal(err)
		}
		reconciler := &classReconciler{state: s, writer: c, usage: NewUsage(), live: fixedReferrers(0), recorder: record.NewFakeRecorder(10)}
		if _, err := reconciler.Reconcile(t.Context(), request(client.ObjectKeyFromObject(class))); err != nil {
			t.Fatal(err)
		}
		if err := c.Get(t.Context(), client.ObjectKeyFromObject(class), class); err != nil {
			t.Fatal(err)
		}
		reason := ""
		if condition := meta.FindStatusCondition(class.Status.Conditions, v1alpha1.ClassTainted); condition != nil {
			reason = condition.Reason
			if reason == TaintsMissing && !strings.Contains(condition.Message, "check the effect first") {
				t.Errorf("the condition advises a taint without a check: %s", condition.Message)
			}
		}
		if class.Status.Nodes.Untainted != step.untainted || reason != step.reason {
			t.Errorf("got %d untainted nodes and reason %q, want %d and %q", class.Status.Nodes.Untainted, reason, step.untainted, step.reason)
		}
	}
}
