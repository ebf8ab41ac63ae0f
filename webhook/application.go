package webhook

import (
	"context"
	"errors"
	"net/http"

	"github.com/cozystack/affinityclass/webhook/review"
)

// The group of applications and Tenants. Whoever serves it chooses the resources, so
// metrics count applications as one.
const (
	applicationGroup = "apps.cozystack.io"
	applications     = "applications"
)

var (
	tenants           = resource{Group: applicationGroup, Version: "v1alpha1", Resource: "tenants"}
	errNotApplication = errors.New("only resources of " + applicationGroup + " but tenants are judged here, on CREATE and UPDATE")
	errNotTenant      = errors.New("only tenants are judged here, on CREATE, UPDATE and DELETE")
)

// ValidateApplication answers whoever asks for an application in a class as its
// release will be answered.
func ValidateApplication(config Config) http.Handler {
	return newHandler(&config, nil, judging(telling(&config, applications, func(ctx context.Context, req *request[review.Application]) (review.Verdict, error) {
		if req.Resource.Group != applicationGroup || req.Resource == tenants || req.Subresource != "" || !req.stores() {
			return review.Verdict{}, errNotApplication
		}
		object, old := req.objects()
		return config.Reviewer.Application(ctx, &review.ApplicationRequest{Namespace: req.Namespace, Object: object, Old: old, DryRun: req.DryRun}), nil
	})))
}

// ValidateTenant answers with the rules of a Tenant, and with who is below it when it
// is to be deleted.
func ValidateTenant(config Config) http.Handler {
	return newHandler(&config, nil, judging(telling(&config, tenants.Resource, func(ctx context.Context, req *request[review.Tenant]) (review.Verdict, error) {
		if !req.of(tenants) || req.Object == nil && req.OldObject == nil {
			return review.Verdict{}, errNotTenant
		}
		object, old := req.objects()
		return config.Reviewer.Tenant(ctx, &review.TenantRequest{Namespace: req.Namespace, Object: object, Old: old, DryRun: req.DryRun}), nil
	})))
}
