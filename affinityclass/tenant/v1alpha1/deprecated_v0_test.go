package v1alpha1

import "testing"

func TestValidate_UsesCRDRules(t *testing.T) {
	tenant := &Tenant{Spec: TenantSpec{DefaultAffinityClass: "dc1"}}
	tenant.Name = "acme"
	if errs := Validate(tenant); len(errs) != 0 {
		t.Errorf("valid Tenant: %v", errs)
	}
	tenant.Spec.DefaultAffinityClass = "DC_1"
	if errs := Validate(tenant); len(errs) != 1 || errs[0].Field != "spec.defaultAffinityClass" {
		t.Errorf("got %v, want one error for spec.defaultAffinityClass", errs)
	}
}
