package e2e_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// The current CRD rejects a class without a selector, but an older one may have stored it. Such a
// class admits no Pod.
func TestDenial_ClassWithoutSelector(t *testing.T) {
	removeClassValidation(t)
	ns := governed(t, "codes-policy")
	empty := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "empty"}}
	harness.Eventually(t, func() error { return env.Client.Create(t.Context(), empty.DeepCopy(), client.DryRunAll) })
	createClasses(t, empty)
	expectDenied(t, deploy(t, release{ns, "web", "empty"}).pod(), denial{403, metav1.StatusReasonForbidden, []metav1.CauseType{verdict.CauseClass},
		`Pod codes-policy/web (Bucket web): AffinityClass "empty" is invalid: spec has neither nodeSelector nor nodeSelectorTerms; ` +
			`as an admin, replace it`})
	awaitFinalizer(t, empty, true)
	classStatus{"empty"}.awaitCounts(t, "a release, and no selector", 0, 0, 1)
	if c := getClass(t, "empty").Status.Conditions; len(c) != 1 || c[0].Status != metav1.ConditionFalse || c[0].Reason != "ClassInvalid" {
		t.Errorf("the conditions are %+v", c)
	}
}

// removeClassValidation removes the CEL rules from the AffinityClass CRD's spec until the test ends.
func removeClassValidation(t *testing.T) {
	t.Helper()
	crd := newObject("apiextensions.k8s.io/v1", "CustomResourceDefinition", "", "affinityclasses.cozystack.io")
	set := func(ctx context.Context, change func(spec map[string]any)) {
		if err := env.Client.Get(ctx, client.ObjectKeyFromObject(crd), crd); err != nil {
			t.Fatal(err)
		}
		versions, _, err := unstructured.NestedSlice(crd.Object, "spec", "versions")
		if err != nil {
			t.Fatal(err)
		}
		properties := versions[0].(map[string]any)["schema"].(map[string]any)["openAPIV3Schema"].(map[string]any)["properties"].(map[string]any)
		change(properties["spec"].(map[string]any))
		if err := errors.Join(unstructured.SetNestedSlice(crd.Object, versions, "spec", "versions"), env.Client.Update(ctx, crd)); err != nil {
			t.Fatal(err)
		}
	}
	const rules = "x-kubernetes-validations"
	var kept any
	set(t.Context(), func(spec map[string]any) { kept = spec[rules]; delete(spec, rules) })
	t.Cleanup(func() {
		set(context.WithoutCancel(t.Context()), func(spec map[string]any) { spec[rules] = kept })
	})
}

func TestDenial_ClassReadForbidden(t *testing.T) {
	ns := governed(t, "codes-rights")
	pod := deploy(t, release{ns, "web", "dc1"}).pod()
	t.Cleanup(func() { awaitDenial(t, pod, 403, verdict.CauseViolation) }) // runs after the roles are restored
	// The second role lets every authenticated user read classes, including the webhook.
	for _, name := range []string{"affinity-webhook", "affinity-webhook-classes"} {
		revokeClassReads(t, name)
	}
	awaitDenial(t, pod, 403, verdict.CauseClass)
	expectDenied(t, pod, denial{403, metav1.StatusReasonForbidden, []metav1.CauseType{verdict.CauseClass},
		"Pod codes-rights/web (Bucket web): its AffinityClass or Tenant may not be read by the affinity webhook; as an admin, restore the webhook's ClusterRole"})
}

// revokeClassReads removes get and list on AffinityClasses from a ClusterRole until the test ends.
func revokeClassReads(t *testing.T, name string) {
	t.Helper()
	role := &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: name}}
	objects.Must(t, env.Client.Get(t.Context(), client.ObjectKeyFromObject(role), role))
	whole := role.DeepCopy().Rules
	for i := range role.Rules {
		if rule := &role.Rules[i]; slices.Contains(rule.Resources, "affinityclasses") {
			rule.Verbs = slices.DeleteFunc(rule.Verbs, func(verb string) bool { return verb == "get" || verb == "list" })
		}
	}
	objects.Must(t, env.Client.Update(t.Context(), role))
	t.Cleanup(func() {
		role.Rules = whole
		objects.Must(t, env.Client.Update(context.WithoutCancel(t.Context()), role))
	})
}
