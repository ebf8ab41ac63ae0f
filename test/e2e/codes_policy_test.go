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
	"github.com/cozystack/affinityclass/test/harness"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The schema of the kind refuses such a class; where it is an older one, which does
// not, what is stored holds no Pod.
func TestAClassThatNamesNoNodesHoldsNoPod(t *testing.T) {
	loosen(t)
	space := governed(t, "codes-policy")
	empty := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "empty"}}
	harness.Eventually(t, func() error { return world.Client.Create(t.Context(), empty.DeepCopy(), client.DryRunAll) })
	establish(t, empty)
	refused(t, deploy(t, release{space, "web", "empty"}).pod(), refusal{403, metav1.StatusReasonForbidden, []metav1.CauseType{review.CauseClass},
		`Pod codes-policy/web (Bucket web): AffinityClass "empty" is invalid: spec has neither nodeSelector nor nodeSelectorTerms; ` +
			`ask the platform admin to replace it, or name another class on the application`})
	awaitFinalizer(t, empty, true)
	following{"empty"}.until(t, "a release, and no selector", 0, 0, 1)
	if c := classNow(t, "empty").Status.Conditions; len(c) != 1 || c[0].Status != metav1.ConditionFalse || c[0].Reason != "ClassInvalid" {
		t.Errorf("the conditions are %+v", c)
	}
}

// loosen takes the rules off the schema's spec until the test ends.
func loosen(t *testing.T) {
	t.Helper()
	crd := object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "", "affinityclasses.cozystack.io")
	set := func(ctx context.Context, change func(spec map[string]any)) {
		if err := world.Client.Get(ctx, client.ObjectKeyFromObject(crd), crd); err != nil {
			t.Fatal(err)
		}
		versions, _, err := unstructured.NestedSlice(crd.Object, "spec", "versions")
		if err != nil {
			t.Fatal(err)
		}
		properties := versions[0].(map[string]any)["schema"].(map[string]any)["openAPIV3Schema"].(map[string]any)["properties"].(map[string]any)
		change(properties["spec"].(map[string]any))
		if err := errors.Join(unstructured.SetNestedSlice(crd.Object, versions, "spec", "versions"), world.Client.Update(ctx, crd)); err != nil {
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

func TestAClassThatMayNotBeReadIsTheAdminsToMend(t *testing.T) {
	space := governed(t, "codes-rights")
	pod := deploy(t, release{space, "web", "dc1"}).pod()
	t.Cleanup(func() { awaitAnswer(t, pod, "requires nodeSelector") }) // once they are back
	// Whoever is logged in may read classes, the webhook too.
	for _, name := range []string{"affinity-webhook", "affinity-webhook-classes"} {
		withoutClasses(t, name)
	}
	awaitAnswer(t, pod, "may not be read")
	refused(t, pod, refusal{403, metav1.StatusReasonForbidden, []metav1.CauseType{review.CauseClass},
		"Pod codes-rights/web (Bucket web): its AffinityClass or Tenant may not be read by the affinity webhook; ask the platform admin to restore the webhook's ClusterRole"})
}

// withoutClasses takes from a ClusterRole what lets its holders read AffinityClasses, for
// the rest of the test.
func withoutClasses(t *testing.T, name string) {
	t.Helper()
	role := &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: name}}
	must(t, world.Client.Get(t.Context(), client.ObjectKeyFromObject(role), role))
	whole := role.DeepCopy().Rules
	for i := range role.Rules {
		if rule := &role.Rules[i]; slices.Contains(rule.Resources, "affinityclasses") {
			rule.Verbs = slices.DeleteFunc(rule.Verbs, func(verb string) bool { return verb == "get" || verb == "list" })
		}
	}
	must(t, world.Client.Update(t.Context(), role))
	t.Cleanup(func() {
		role.Rules = whole
		must(t, world.Client.Update(context.WithoutCancel(t.Context()), role))
	})
}
