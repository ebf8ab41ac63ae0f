package check

import (
	"context"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/config/crd"
	"github.com/cozystack/affinityclass/webhook/review"
)

// ExemptionMalformed is of files alone: of one in a cluster the API server says it. An
// exemption that keeps its rules is no result, for it is nothing that may be placed.
const ExemptionMalformed review.Reason = "ExemptionMalformed"

// malformed are the reasons of what breaks rules of its own form.
var malformed = map[schema.GroupKind]review.Reason{
	state.AffinityClass: review.ClassMalformed, state.AffinityExemption: ExemptionMalformed, state.Tenant: review.TenantMalformed,
}

// form holds an object to the rules of its CustomResourceDefinition, and answers with
// the code and the words of the API server, which does so before it asks the webhook;
// nil when it keeps them all.
func form(ctx context.Context, document *manifest.Document) (*review.Verdict, error) {
	reason, ruled := malformed[document.Object.GroupKind]
	if !ruled {
		return nil, nil
	}
	broken, err := crd.Validate(ctx, document.JSON, nil)
	if err != nil {
		return nil, at(document, err)
	}
	if len(broken) == 0 {
		return nil, nil
	}
	object := document.Object
	verdict := review.Malformed(review.Subject{Kind: object.Kind, Namespace: object.Namespace, Name: object.Name}, reason, broken)
	return &verdict, nil
}
