package webhook

import (
	"context"
	"errors"
	"net/http"

	"github.com/cozystack/affinityclass/webhook/review"
)

var (
	classes      = resource{Group: "cozystack.io", Version: "v1alpha1", Resource: "affinityclasses"}
	errNotAClass = errors.New("only affinityclasses are judged here, on CREATE, UPDATE and DELETE")
)

// ValidateClass answers with the rules of an AffinityClass, and with who uses it
// when it is to be deleted.
func ValidateClass(config Config) http.Handler {
	return newHandler(&config, classFailurePolicy, judging(telling(&config, classes.Resource, func(ctx context.Context, req *request[review.AffinityClass]) (review.Verdict, error) {
		if !req.of(classes) || req.Object == nil && req.OldObject == nil {
			return review.Verdict{}, errNotAClass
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
