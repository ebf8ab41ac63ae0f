package check

import (
	"context"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/config/crd"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file validates objects from files as the API server would validate them against their CRD.

// ExemptionMalformed means that an AffinityExemption violates its CRD.
//
// Only a file can have such an exemption, because the API server rejects it in a cluster. A valid
// exemption produces no result.
//
// Verdict: Denied. Code: 422.
//
//reference:table other-objects
const ExemptionMalformed review.Reason = "ExemptionMalformed"

// malformedReasons maps each kind to the reason reported when it violates its CRD.
var malformedReasons = map[schema.GroupKind]review.Reason{
	state.AffinityClass: review.ClassMalformed, state.AffinityExemption: ExemptionMalformed, state.Tenant: review.TenantMalformed,
}

// ValidateAgainstCRD validates an object against its CRD, as the API server does before it calls the
// webhook. It returns a verdict with the API server's code and message, or nil if the object is valid.
func ValidateAgainstCRD(ctx context.Context, document *manifest.Document) (*review.Verdict, error) {
	reason, hasCRD := malformedReasons[document.Object.GroupKind]
	if !hasCRD {
		return nil, nil
	}

	broken, err := crd.Validate(ctx, document.JSON, nil)
	if err != nil {
		return nil, document.WrapError(err)
	}
	if len(broken) == 0 {
		return nil, nil
	}

	object := document.Object
	denial := verdict.Malformed(verdict.Subject{Kind: object.Kind, Namespace: object.Namespace, Name: object.Name}, reason, broken)
	return &denial, nil
}
