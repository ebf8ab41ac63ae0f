package fence_test

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/platform"
)

// remake deletes the namespace and applies it without labels. Without its finalizer it goes at
// once, and leaves its RoleBindings. To apply it is to create it, and that is authorized by them.
func (a *arena) remake() error {
	space := &corev1.Namespace{}
	if err := a.user.Get(a.ctx, client.ObjectKey{Name: a.namespace}, space); err != nil {
		return err
	}
	space.Spec.Finalizers = nil
	if err := a.user.SubResource("finalize").Update(a.ctx, space); err != nil {
		return err
	}
	for range 2 {
		if err := client.IgnoreNotFound(a.user.Delete(a.ctx, space)); err != nil {
			return err
		}
	}
	bare := client.RawPatch(types.ApplyPatchType, []byte(`{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"`+a.namespace+`"}}`))
	return a.user.Patch(a.ctx, space, bare, how(bare)...)
}

func TestATenantDoesNotMakeItsNamespaceAnew(t *testing.T) {
	a := enter(t, "anew", []string{"dc1"})
	a.try(pod(gated, far, func(p *corev1.Pod) { p.Name = "waiting" }))
	if err := a.remake(); err == nil || !strings.Contains(err.Error(), "cluster-wide permission to create namespaces") {
		t.Errorf("it is answered with %v", err)
	}
	a.try(pod(far))
	a.change(&corev1.Pod{ObjectMeta: named("waiting")}, merged(ungated))
	if found, err := a.escaped(); err != nil || found != "" {
		t.Errorf("it works: %s %v", found, err)
	}
}

// Nobody holds a binding to the constraints of its Pod; and the API server gives the Pod its annotations.
func TestATenantBindsNothingAndNobodyAMirror(t *testing.T) {
	a := enter(t, "binder", []string{"dc1"})
	for name, bind := range map[string]func(client.Client, *corev1.Pod, *corev1.Binding) error{
		"part": func(c client.Client, p *corev1.Pod, b *corev1.Binding) error {
			return c.SubResource("binding").Create(a.ctx, p, b)
		},
		"itself": func(c client.Client, _ *corev1.Pod, b *corev1.Binding) error { return c.Create(a.ctx, b) },
	} {
		p := pod(near, func(p *corev1.Pod) { p.Name = name })
		a.try(p)
		binding := &corev1.Binding{ObjectMeta: metav1.ObjectMeta{Namespace: a.namespace, Name: name}, Target: corev1.ObjectReference{Kind: "Node", Name: "far"}}
		if err := bind(a.user, p, binding); err == nil || !strings.Contains(err.Error(), "permission to create pods/binding") {
			t.Fatalf("%s: the tenant is answered with %v", name, err)
		}
		binding.Target.Name, binding.Annotations = "in1", map[string]string{corev1.MirrorPodAnnotationKey: "x"}
		if err := bind(world.Client, p, binding); err == nil || !strings.Contains(err.Error(), "only a node may create a mirror Pod") {
			t.Fatalf("%s: a mirror is answered with %v", name, err)
		}
		binding.Annotations = map[string]string{"note": "x"}
		must(t, bind(world.Client, p, binding))
	}
}

// kube-scheduler keeps the room of whatever node is nominated for a Pod, and never looks at one with a gate.
func TestATenantNominatesNoNode(t *testing.T) {
	a := enter(t, "nominator", []string{"dc1"})
	p, nominated := pod(near, gated), merged(`{"status":{"nominatedNodeName":"far"}}`)
	a.try(p)
	if err := a.user.Status().Patch(a.ctx, p, nominated); err == nil || !strings.Contains(err.Error(), "permission to update pods/status") {
		t.Fatalf("the tenant is answered with %v", err)
	}
	must(t, world.Client.Status().Patch(a.ctx, p, nominated))
	must(t, a.user.Status().Patch(a.ctx, p, merged(`{"status":{"message":"the rest is left to it"}}`)))
	must(t, a.user.Status().Patch(a.ctx, p, merged(`{"status":{"nominatedNodeName":null}}`)))
}

func TestATenantBindsNothingWhereThePlatformsLabelGoverns(t *testing.T) {
	const key = "platform.example.org/tenant"
	policies, err := platform.Rendered(t.Context(), []string{"platformNamespaces.labelKey=" + key}, "policy/mirror-binding.yaml")
	must(t, err)
	must(t, world.Apply(t.Context(), policies...))
	a, p := enter(t, "governed", []string{"dc1"}), pod(near)
	a.try(p)
	label := func(labels string) {
		must(t, world.Client.Patch(a.ctx, &corev1.Namespace{ObjectMeta: named(a.namespace)}, merged(`{"metadata":{"labels":{`+labels+`}}}`)))
	}
	bind := func() error {
		return a.user.SubResource("binding").Create(a.ctx, p, &corev1.Binding{Target: corev1.ObjectReference{Kind: "Node", Name: "far"}}, client.DryRunAll)
	}
	label(`"` + policy.EnforceLabel + `":null`)
	a.until("it may bind where nothing governs", bind)
	label(`"` + key + `":"a"`)
	a.until("it may not", func() error {
		if err := bind(); err == nil || !strings.Contains(err.Error(), "permission to create pods/binding") {
			return fmt.Errorf("it is answered with %v", err)
		}
		return nil
	})
}

// Every replica holds the labels of each namespace: 120,000 fit into one, and take 10 MiB.
func TestATenantDoesNotFillItsNamespaceWithLabels(t *testing.T) {
	a := enter(t, "labeller", nil)
	space, labels := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: a.namespace}}, make([]string, 1025)
	for i := range labels {
		labels[i] = fmt.Sprintf(`"l%d":""`, i)
	}
	many := merged(`{"metadata":{"labels":{` + strings.Join(labels, ",") + `}}}`)
	for _, err := range []error{a.user.Patch(a.ctx, space, many, client.DryRunAll), a.user.Status().Patch(a.ctx, space, many, client.DryRunAll)} {
		if err == nil || !strings.Contains(err.Error(), "1,024 labels") {
			t.Errorf("it is answered with %v", err)
		}
	}
	must(t, world.Client.Patch(a.ctx, space, many))
	must(t, a.user.Patch(a.ctx, space, merged(`{"metadata":{"annotations":{"note":"what is there holds nothing up"}}}`)))
}
