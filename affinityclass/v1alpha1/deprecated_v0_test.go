package v1alpha1

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

func validClass() *AffinityClass {
	class := &AffinityClass{Spec: AffinityClassSpec{NodeSelector: map[string]string{"zone": "dc1"}}}
	class.Name = "dc1"
	return class
}

func TestValidateUpdate_DeliveredSelectorIsImmutable(t *testing.T) {
	old := validClass()
	old.Status.DeliveredReleases = new(int32(1))
	updated := validClass()
	updated.Spec.Description = "changed"
	if errs := ValidateUpdate(updated, old); len(errs) != 0 {
		t.Errorf("changing the description: %v", errs)
	}
	updated.Spec.NodeSelector["zone"] = "dc2"
	if errs := ValidateUpdate(updated, old); len(errs) != 1 || errs[0].Field != "spec" {
		t.Errorf("changing the selector: got %v, want one error for spec", errs)
	}
	if updated.Kind != "" {
		t.Error("ValidateUpdate modified its argument")
	}
}

func TestValidate_ConstantsMatchCRDLimits(t *testing.T) {
	names := func(n int) (all []string) {
		for i := range n {
			all = append(all, fmt.Sprint("n", i))
		}
		return all
	}
	labels := func(n int) map[string]string {
		all := map[string]string{}
		for _, name := range names(n) {
			all[name] = "x"
		}
		return all
	}
	terms := func(terms, requirements, values int) (all []NodeSelectorTerm) {
		var term NodeSelectorTerm
		for _, key := range names(requirements) {
			term.MatchExpressions = append(term.MatchExpressions, NodeSelectorRequirement{Key: key, Operator: "In", Values: names(values)})
		}
		for range terms {
			all = append(all, term)
		}
		return all
	}
	class := func(change func(*AffinityClassSpec, int)) func(int) field.ErrorList {
		return func(n int) field.ErrorList {
			class := validClass()
			change(&class.Spec, n)
			return Validate(class)
		}
	}
	exemption := func(change func(*AffinityExemptionSpec, int)) func(int) field.ErrorList {
		return func(n int) field.ErrorList {
			exemption := &AffinityExemption{Spec: AffinityExemptionSpec{Usernames: []string{"importer"}, Reason: "imports disks"}}
			exemption.Name = "importers"
			change(&exemption.Spec, n)
			return ValidateExemption(exemption)
		}
	}
	for name, test := range map[string]struct {
		limit    int
		validate func(int) field.ErrorList
	}{
		"selector pairs": {MaxNodeSelectorPairs, class(func(s *AffinityClassSpec, n int) { s.NodeSelector = labels(n) })},
		"terms":          {MaxTerms, class(func(s *AffinityClassSpec, n int) { s.NodeSelectorTerms = terms(n, 1, 1) })},
		"requirements":   {MaxRequirements, class(func(s *AffinityClassSpec, n int) { s.NodeSelectorTerms = terms(1, n, 1) })},
		"values":         {MaxValues, class(func(s *AffinityClassSpec, n int) { s.NodeSelectorTerms = terms(1, 1, n) })},
		"description":    {MaxDescriptionLength, class(func(s *AffinityClassSpec, n int) { s.Description = strings.Repeat("x", n) })},
		"tolerations": {MaxTolerations, class(func(s *AffinityClassSpec, n int) {
			for _, key := range names(n) {
				s.Tolerations = append(s.Tolerations, Toleration{Key: key})
			}
		})},
		"usernames":  {MaxUsernames, exemption(func(s *AffinityExemptionSpec, n int) { s.Usernames = names(n) })},
		"username":   {MaxUsernameLength, exemption(func(s *AffinityExemptionSpec, n int) { s.Usernames[0] = strings.Repeat("x", n) })},
		"namespaces": {MaxNamespaces, exemption(func(s *AffinityExemptionSpec, n int) { s.Namespaces = names(n) })},
		"Pod labels": {MaxPodLabels, exemption(func(s *AffinityExemptionSpec, n int) { s.PodSelector = &PodSelector{MatchLabels: labels(n)} })},
		"reason":     {MaxReasonLength, exemption(func(s *AffinityExemptionSpec, n int) { s.Reason = strings.Repeat("x", n) })},
	} {
		if errs := test.validate(test.limit); len(errs) != 0 {
			t.Errorf("%s at the limit: %v", name, errs)
		}
		if errs := test.validate(test.limit + 1); len(errs) == 0 {
			t.Errorf("%s over the limit: no error", name)
		}
	}
}
