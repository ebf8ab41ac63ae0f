package crd

import (
	"context"
	"fmt"

	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/model"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/listtype"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	metavalidation "k8s.io/apimachinery/pkg/api/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"k8s.io/apiserver/pkg/cel/common"
)

// Validate returns the errors that the API server would report for an object in JSON.
// It validates a creation if old is nil, and an update otherwise. Like the API server,
// it drops unknown fields, applies defaults, ignores status, and accepts invalid
// fields that an update does not change.
//
// It returns an error if either object cannot be decoded or is not one of the
// project's kinds.
func Validate(ctx context.Context, object, old []byte) (field.ErrorList, error) {
	k, updated, err := decodeObject(object)
	if err != nil {
		return nil, err
	}
	if old == nil {
		return k.validateCreate(ctx, updated), nil
	}

	oldValidator, previous, err := decodeObject(old)
	if err != nil {
		return nil, fmt.Errorf("the object before: %w", err)
	}
	if oldValidator != k { // each kind and version has one validator
		return nil, fmt.Errorf("%s cannot become %s", oldValidator.gvk, k.gvk)
	}
	return k.validateUpdate(ctx, updated, previous), nil
}

// validateCreate imitates PrepareForCreate and Validate of customResourceStrategy in
// k8s.io/apiextensions-apiserver v0.37.
func (k *kindValidator) validateCreate(ctx context.Context, o *object) field.ErrorList {
	// If the kind has a status subresource, a creation cannot set the status.
	if k.status {
		delete(o.content, "status")
	}

	errs := metavalidation.ValidateObjectMeta(&o.meta, k.namespaced, metavalidation.NameIsDNSSubdomain, field.NewPath("metadata"))
	errs = append(errs, validation.ValidateCustomResource(nil, o.content, k.schema)...)
	errs = append(errs, listtype.ValidateListSetsAndMaps(nil, k.structural, o.content)...)
	return append(errs, k.runCELRules(ctx, errs, o.content, nil)...)
}

// validateUpdate imitates PrepareForUpdate and ValidateUpdate of customResourceStrategy in
// k8s.io/apiextensions-apiserver v0.37.
func (k *kindValidator) validateUpdate(ctx context.Context, o, old *object) field.ErrorList {
	// If the kind has a status subresource, an update keeps the old status.
	if k.status {
		o.content["status"] = old.content["status"]
		if o.content["status"] == nil {
			delete(o.content, "status")
		}
	}

	// Ratcheting accepts an invalid field that the update does not change.
	correlated := common.NewCorrelatedObject(o.content, old.content, &model.Structural{Structural: k.structural})
	o.copyIdentityFrom(old)

	errs := metavalidation.ValidateObjectMetaUpdate(&o.meta, &old.meta, field.NewPath("metadata"))
	errs = append(errs, validation.ValidateCustomResourceUpdate(nil, o.content, old.content, k.schema, validation.WithRatcheting(correlated))...)
	// Sets and maps are checked only if the old object had no duplicates in them.
	if len(listtype.ValidateListSetsAndMaps(nil, k.structural, old.content)) == 0 {
		errs = append(errs, listtype.ValidateListSetsAndMaps(nil, k.structural, o.content)...)
	}
	return append(errs, k.runCELRules(ctx, errs, o.content, old.content, cel.WithRatcheting(correlated))...)
}

// runCELRules evaluates the CEL rules. Like the API server, it skips them if errs
// shows that the object does not have the structure that the rules assume.
func (k *kindValidator) runCELRules(ctx context.Context, errs field.ErrorList, content, old map[string]any, options ...cel.Option) field.ErrorList {
	for _, err := range errs {
		switch err.Type {
		case field.ErrorTypeNotSupported, field.ErrorTypeRequired, field.ErrorTypeTooLong, field.ErrorTypeTooMany, field.ErrorTypeTypeInvalid:
			return field.ErrorList{field.Invalid(nil, nil, rulesSkippedMessage)}
		}
	}

	var before any // must be an untyped nil for a creation
	if old != nil {
		before = old
	}
	found, _ := k.cel.Validate(ctx, nil, k.structural, content, before, celconfig.RuntimeCELCostBudget, options...) // ignore the remaining budget
	return found
}

// rulesSkippedMessage is the API server's message for skipped CEL rules.
const rulesSkippedMessage = "some validation rules were not checked because the object was invalid; correct the existing errors to complete validation"
