package webhook

import (
	"context"
	"errors"
	"net/http"

	"github.com/cozystack/affinityclass/webhook/review"
)

var (
	classResource = resource{Group: "cozystack.io", Version: "v1alpha1", Resource: "affinityclasses"}
	errNotClass   = errors.New("this path handles only CREATE, UPDATE and DELETE of affinityclasses")
)

// ValidateClass returns a handler that warns about an AffinityClass that matches no node, and
// denies the deletion of one that is in use.
func ValidateClass(config Config) http.Handler {
	return newHandler(&config, classFailurePolicy, newEndpoint(withReporting(&config, classResource.Resource, func(ctx context.Context, req *request[review.AffinityClass]) (review.Verdict, error) {
		if !req.isFor(classResource) || req.Object == nil && req.OldObject == nil {
			return review.Verdict{}, errNotClass
		}
		object, old := req.objects()
		return config.Reviewer.Class(ctx, &review.ClassRequest{Object: object, Old: old, DryRun: req.DryRun}), nil
	})))
}

// classFailurePolicy fails closed only for a deletion. For other operations the webhook
// only adds warnings.
func classFailurePolicy(request *requestSummary) failureAction {
	switch request.Operation {
	case opCreate, opUpdate:
		return failOpen
	case opDelete:
		return failClosed
	}
	return deferToCluster
}
