package rbac_test

import (
	"fmt"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// checkPolicyTypes checks that the controller manager finds no type errors in the chart's admission
// policies. For each one it also creates a policy with a deliberate error, to prove that type
// checking covers the same kinds.
func checkPolicyTypes(t *testing.T, world *platform.Platform) {
	t.Helper()
	var ours admissionv1.ValidatingAdmissionPolicyList
	if err := world.Client.List(t.Context(), &ours, client.MatchingLabels{"app.kubernetes.io/name": "affinity-webhook"}); err != nil {
		t.Fatal(err)
	}
	if len(ours.Items) == 0 {
		t.Fatal("the chart's admission policies are not installed")
	}
	for _, policy := range ours.Items {
		// Kubernetes does not type-check a rule for a subresource. A status has the type of its object, so check
		// an unbound copy of the policy that names the object.
		policy.ObjectMeta = metav1.ObjectMeta{Name: policy.Name + "-copy"}
		for _, rule := range policy.Spec.MatchConstraints.ResourceRules {
			for i, resource := range rule.Resources {
				rule.Resources[i] = strings.TrimSuffix(resource, "/status")
			}
		}
		// Nor does it type-check a wildcard, so the copy names one of the kinds that match.
		for i := range policy.Spec.MatchConstraints.ResourceRules {
			if rule := &policy.Spec.MatchConstraints.ResourceRules[i].Rule; rule.APIGroups[0] == "*" {
				rule.APIGroups, rule.APIVersions, rule.Resources = []string{""}, []string{"v1"}, []string{"configmaps"}
			}
		}
		if err := world.Client.Create(t.Context(), &policy); err != nil {
			t.Fatal(err)
		}

		if warnings := typeCheckWarnings(t, world, policy.Name); len(warnings) > 0 {
			t.Errorf("the expressions of ValidatingAdmissionPolicy %s have type errors: %v", policy.Name, warnings)
		}
		unfit := &admissionv1.ValidatingAdmissionPolicy{ObjectMeta: metav1.ObjectMeta{Name: policy.Name + "-unfit"}}
		unfit.Spec.MatchConstraints = policy.Spec.MatchConstraints
		unfit.Spec.Validations = []admissionv1.Validation{{Expression: "object.noSuchField == 'x'"}}
		if err := world.Client.Create(t.Context(), unfit); err != nil {
			t.Fatal(err)
		}
		if warnings := fmt.Sprint(typeCheckWarnings(t, world, unfit.Name)); !strings.Contains(warnings, "undefined field 'noSuchField'") {
			t.Errorf("expressions like those of %s are not type-checked: %s", policy.Name, warnings)
		}
	}
}

func typeCheckWarnings(t *testing.T, world *platform.Platform, name string) []admissionv1.ExpressionWarning {
	t.Helper()
	var policy admissionv1.ValidatingAdmissionPolicy
	harness.Eventually(t, func() error {
		if err := world.Client.Get(t.Context(), client.ObjectKey{Name: name}, &policy); err != nil {
			return err
		}
		if policy.Status.TypeChecking == nil || policy.Status.ObservedGeneration != policy.Generation {
			return fmt.Errorf("ValidatingAdmissionPolicy %s has not been type-checked", name)
		}
		return nil
	})
	return policy.Status.TypeChecking.ExpressionWarnings
}
