package v1alpha1

import (
	"context"
	"encoding/json"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/config/crd"
)

// Validate returns the errors that the API server would report for a new Tenant.
//
// Deprecated: Use [crd.Validate].
func Validate(tenant *Tenant) field.ErrorList {
	tenant = tenant.DeepCopy()
	tenant.SetGroupVersionKind(GroupVersion.WithKind("Tenant"))
	encoded, err := json.Marshal(tenant)
	if err != nil {
		return field.ErrorList{field.InternalError(nil, err)}
	}
	errs, err := crd.Validate(context.Background(), encoded, nil)
	if err != nil {
		return field.ErrorList{field.InternalError(nil, err)}
	}
	return errs
}
