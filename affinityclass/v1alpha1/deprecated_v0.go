package v1alpha1

import (
	"context"
	"encoding/json"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/config/crd"
)

// Limits on the fields of AffinityClass and AffinityExemption.
//
// Deprecated: The CRDs define the limits. Use [crd.Validate] to check an object.
const (
	MaxNodeSelectorPairs = 16
	MaxTerms             = 16
	MaxRequirements      = 16
	MaxValues            = 16
	MaxTolerations       = 16
	MaxDescriptionLength = 256
	MaxUsernames         = 16
	MaxUsernameLength    = 512
	MaxNamespaces        = 256
	MaxPodLabels         = 16
	MaxReasonLength      = 256
)

// Validate returns the errors that the API server would report for a new class.
//
// Deprecated: Use [crd.Validate].
func Validate(class *AffinityClass) field.ErrorList {
	return validateWithCRD("AffinityClass", class.DeepCopy(), nil)
}

// ValidateUpdate returns the errors that the API server would report for an update of a class.
//
// Deprecated: Use [crd.Validate].
func ValidateUpdate(updated, old *AffinityClass) field.ErrorList {
	return validateWithCRD("AffinityClass", updated.DeepCopy(), old.DeepCopy())
}

// ValidateExemption returns the errors that the API server would report for a new exemption.
//
// Deprecated: Use [crd.Validate].
func ValidateExemption(exemption *AffinityExemption) field.ErrorList {
	return validateWithCRD("AffinityExemption", exemption.DeepCopy(), nil)
}

// validateWithCRD sets the kind on both objects and validates them. old is nil for a creation.
func validateWithCRD(kind string, object, old runtime.Object) field.ErrorList {
	encode := func(o runtime.Object) ([]byte, error) {
		if o == nil {
			return nil, nil
		}
		o.GetObjectKind().SetGroupVersionKind(GroupVersion.WithKind(kind))
		return json.Marshal(o)
	}

	objectJSON, err := encode(object)
	if err != nil {
		return field.ErrorList{field.InternalError(nil, err)}
	}
	oldJSON, err := encode(old)
	if err != nil {
		return field.ErrorList{field.InternalError(nil, err)}
	}

	errs, err := crd.Validate(context.Background(), objectJSON, oldJSON)
	if err != nil {
		return field.ErrorList{field.InternalError(nil, err)}
	}
	return errs
}
