package install

import (
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// A validation without a reason gives status 422, after which a forced apply deletes the object. So does a missing
// parameter.
func TestPolicies_DenyWithForbidden(t *testing.T) {
	const everyPolicy = "placementRecords.enabled=true"
	rendered, err := platform.Rendered(t.Context(), []string{everyPolicy})
	objects.Must(t, err)

	policies := map[string]admissionv1.ValidatingAdmissionPolicySpec{}
	denying := map[string]bool{}
	for _, object := range rendered {
		switch object.GetKind() {
		case "ValidatingAdmissionPolicy":
			var policy admissionv1.ValidatingAdmissionPolicy
			objects.Must(t, runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &policy))
			policies[policy.Name] = policy.Spec
		case "ValidatingAdmissionPolicyBinding":
			var binding admissionv1.ValidatingAdmissionPolicyBinding
			objects.Must(t, runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &binding))
			if slices.Contains(binding.Spec.ValidationActions, admissionv1.Deny) {
				denying[binding.Spec.PolicyName] = true
			}
		}
	}
	inTemplates := newInstaller(t).shell(`grep -rx 'kind: ValidatingAdmissionPolicy' "$CHART/templates"`)
	if len(policies) != strings.Count(inTemplates, "\n") {
		t.Fatalf("the values render only %d of these policies:\n%s", len(policies), inTemplates)
	}

	for name := range denying {
		policy := policies[name]
		for i, validation := range policy.Validations {
			if validation.Reason == nil || *validation.Reason != metav1.StatusReasonForbidden {
				t.Errorf("validation %d of %s lacks the reason Forbidden", i, name)
			}
			if text := validation.Message + validation.MessageExpression; strings.Contains(text, "is immutable") || strings.Contains(text, "immutable field") {
				t.Errorf("Flux would delete an object after the message of validation %d of %s", i, name)
			}
		}
		for _, rule := range policy.MatchConstraints.ResourceRules {
			if policy.ParamKind != nil && slices.Contains(rule.Operations, admissionv1.Update) {
				t.Errorf("%s needs a parameter to admit an update", name)
			}
		}
	}
}
