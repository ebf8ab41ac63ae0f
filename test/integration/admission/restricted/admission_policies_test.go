package restricted_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// recreateNamespace deletes the namespace and applies it again without labels. Without its
// finalizer, the namespace disappears immediately and leaves its RoleBindings behind. These then
// authorize the server-side apply that creates it.
func (a *tenantEnv) recreateNamespace() error {
	ns := &corev1.Namespace{}
	if err := a.user.Get(a.ctx, client.ObjectKey{Name: a.namespace}, ns); err != nil {
		return err
	}
	ns.Spec.Finalizers = nil
	if err := a.user.SubResource("finalize").Update(a.ctx, ns); err != nil {
		return err
	}
	for range 2 {
		if err := client.IgnoreNotFound(a.user.Delete(a.ctx, ns)); err != nil {
			return err
		}
	}
	bare := client.RawPatch(types.ApplyPatchType, []byte(`{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"`+a.namespace+`"}}`))
	return a.user.Patch(a.ctx, ns, bare, patchOptions(bare)...)
}

func TestTenant_CannotRecreateNamespace(t *testing.T) {
	a := newTenant(t, "anew", []string{"dc1"})
	a.tryCreate(pod(gated, selectOutside, func(p *corev1.Pod) { p.Name = "waiting" }))
	if err := a.recreateNamespace(); err == nil || !strings.Contains(err.Error(), "cluster-wide permission to create namespaces") {
		t.Errorf("the request returned %v", err)
	}
	a.tryCreate(pod(selectOutside))
	a.tryPatch(&corev1.Pod{ObjectMeta: named("waiting")}, mergePatch(ungated))
	if found, err := a.findEscapedPod(); err != nil || found != "" {
		t.Errorf("a Pod left the allowed nodes: %s %v", found, err)
	}
}

// Kubernetes does not check a Binding against the Pod's constraints, and copies the Binding's
// annotations to the Pod. So a tenant may not bind Pods, and no Binding may set the mirror
// annotation.
func TestBinding_DeniedForTenantAndForMirrorAnnotation(t *testing.T) {
	a := newTenant(t, "binder", []string{"dc1"})
	for name, bind := range map[string]func(client.Client, *corev1.Pod, *corev1.Binding) error{
		"part": func(c client.Client, p *corev1.Pod, b *corev1.Binding) error {
			return c.SubResource("binding").Create(a.ctx, p, b)
		},
		"itself": func(c client.Client, _ *corev1.Pod, b *corev1.Binding) error { return c.Create(a.ctx, b) },
	} {
		p := pod(selectInside, func(p *corev1.Pod) { p.Name = name })
		a.tryCreate(p)
		binding := &corev1.Binding{ObjectMeta: metav1.ObjectMeta{Namespace: a.namespace, Name: name}, Target: corev1.ObjectReference{Kind: "Node", Name: "far"}}
		if err := bind(a.user, p, binding); err == nil || !strings.Contains(err.Error(), "permission to create pods/binding") {
			t.Fatalf("%s: the tenant's request returned %v", name, err)
		}
		binding.Target.Name, binding.Annotations = "in1", map[string]string{corev1.MirrorPodAnnotationKey: "x"}
		if err := bind(env.Client, p, binding); err == nil || !strings.Contains(err.Error(), "only a node may create a mirror Pod") {
			t.Fatalf("%s: a Binding with the mirror annotation returned %v", name, err)
		}
		binding.Annotations = map[string]string{"note": "x"}
		objects.Must(t, bind(env.Client, p, binding))
	}
}

// kube-scheduler reserves resources on a Pod's nominated node, and never reconsiders a gated Pod.
func TestTenant_CannotNominateNode(t *testing.T) {
	a := newTenant(t, "nominator", []string{"dc1"})
	p, nominated := pod(selectInside, gated), mergePatch(`{"status":{"nominatedNodeName":"far"}}`)
	a.tryCreate(p)
	if err := a.user.Status().Patch(a.ctx, p, nominated); err == nil || !strings.Contains(err.Error(), "permission to update pods/status") {
		t.Fatalf("the tenant's request returned %v", err)
	}
	objects.Must(t, env.Client.Status().Patch(a.ctx, p, nominated))
	objects.Must(t, a.user.Status().Patch(a.ctx, p, mergePatch(`{"status":{"message":"the rest is left to it"}}`)))
	objects.Must(t, a.user.Status().Patch(a.ctx, p, mergePatch(`{"status":{"nominatedNodeName":null}}`)))
}

func TestBinding_DeniedInPlatformNamespace(t *testing.T) {
	const key = "platform.example.org/tenant"
	applyPolicy := func(values ...string) {
		ctx := context.WithoutCancel(t.Context())
		policies, err := platform.Rendered(ctx, values, "policy/mirror-binding.yaml")
		objects.Must(t, err)
		objects.Must(t, env.Apply(ctx, policies...))
	}
	applyPolicy(platform.LabelledOnly, "platformNamespaces.labelKey="+key)
	t.Cleanup(func() { applyPolicy() })

	a, p := newTenant(t, "governed", []string{"dc1"}), pod(selectInside)
	a.tryCreate(p)
	label := func(labels string) {
		objects.Must(t, env.Client.Patch(a.ctx, &corev1.Namespace{ObjectMeta: named(a.namespace)}, mergePatch(`{"metadata":{"labels":{`+labels+`}}}`)))
	}
	bind := func() error {
		return a.user.SubResource("binding").Create(a.ctx, p, &corev1.Binding{Target: corev1.ObjectReference{Kind: "Node", Name: "far"}}, client.DryRunAll)
	}
	label(`"` + policy.EnforceLabel + `":null`)
	a.waitUntil("the tenant may bind in an ungoverned namespace", bind)
	label(`"` + key + `":"a"`)
	a.waitUntil("the tenant may not bind", func() error {
		if err := bind(); err == nil || !strings.Contains(err.Error(), "permission to create pods/binding") {
			return fmt.Errorf("the request returned %v", err)
		}
		return nil
	})
}

// Every replica caches the labels of every namespace. One namespace could hold 120,000 labels, which
// take 10 MiB.
func TestTenant_CannotExceedNamespaceLabelLimit(t *testing.T) {
	a := newTenant(t, "labeller", nil)
	ns, labels := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: a.namespace}}, make([]string, 1025)
	for i := range labels {
		labels[i] = fmt.Sprintf(`"l%d":""`, i)
	}
	many := mergePatch(`{"metadata":{"labels":{` + strings.Join(labels, ",") + `}}}`)
	for _, err := range []error{a.user.Patch(a.ctx, ns, many, client.DryRunAll), a.user.Status().Patch(a.ctx, ns, many, client.DryRunAll)} {
		if err == nil || !strings.Contains(err.Error(), "1,024 labels") {
			t.Errorf("the request returned %v", err)
		}
	}
	objects.Must(t, env.Client.Patch(a.ctx, ns, many))
	objects.Must(t, a.user.Patch(a.ctx, ns, mergePatch(`{"metadata":{"annotations":{"note":"what is there holds nothing up"}}}`)))
}
