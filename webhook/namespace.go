package webhook

import (
	"context"
	"errors"
	"net/http"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

var (
	namespaceResource = resource{Version: "v1", Resource: "namespaces"}
	errNotNamespace   = errors.New("this path handles only CREATE and UPDATE of namespaces")
)

// ValidateNamespace returns a handler that warns about class settings of a Namespace that will not
// work, such as a class that does not exist. It never denies a request.
func ValidateNamespace(config Config, scope policy.Scope) http.Handler {
	return newHandler(&config, alwaysFailOpen, newEndpoint(func(ctx context.Context, req *request[review.Namespace]) (response, error) {
		if !req.isFor(namespaceResource) || !req.isCreateOrUpdate() {
			return response{}, errNotNamespace
		}
		return response{UID: req.UID, Allowed: true, Warnings: config.Reviewer.NamespaceWarnings(ctx, scope, req.Object)}, nil
	}))
}
