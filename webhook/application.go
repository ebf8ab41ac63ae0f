package webhook

import (
	"context"
	"errors"
	"net/http"

	"github.com/cozystack/affinityclass/webhook/review"
)

// This file holds the admission handlers for Cozystack applications and Tenants.

// applicationGroup is the API group of applications and Tenants. The platform chooses its
// resources, so metrics count all applications under one label value.
const (
	applicationGroup  = "apps.cozystack.io"
	applicationsLabel = "applications"
)

var (
	tenantResource    = resource{Group: applicationGroup, Version: "v1alpha1", Resource: "tenants"}
	errNotApplication = errors.New("this path handles only CREATE and UPDATE of " + applicationGroup + " resources other than tenants")
	errNotTenant      = errors.New("this path handles only CREATE, UPDATE and DELETE of tenants")
)

// ValidateApplication returns a handler that validates the class of an application. It gives the
// application's author the verdict that the application's HelmRelease will get. If it cannot
// evaluate a request, it admits it with a warning in every mode, because that HelmRelease is
// validated too.
func ValidateApplication(config Config) http.Handler {
	return newHandler(&config, alwaysFailOpen, newEndpoint(withReporting(&config, applicationsLabel, func(ctx context.Context, req *request[review.Application]) (review.Verdict, error) {
		if req.Resource.Group != applicationGroup || req.Resource == tenantResource || req.Subresource != "" || !req.isCreateOrUpdate() {
			return review.Verdict{}, errNotApplication
		}
		object, old := req.objects()
		return config.Reviewer.Application(ctx, &review.ApplicationRequest{
			Namespace: req.Namespace, Object: object, Old: old, DryRun: req.DryRun, AdmitUnknown: true,
		}), nil
	})))
}

// ValidateTenant returns a handler that validates a Tenant, and denies the deletion of one that has
// subtenants.
func ValidateTenant(config Config) http.Handler {
	return newHandler(&config, nil, newEndpoint(withReporting(&config, tenantResource.Resource, func(ctx context.Context, req *request[review.Tenant]) (review.Verdict, error) {
		if !req.isFor(tenantResource) || req.Object == nil && req.OldObject == nil {
			return review.Verdict{}, errNotTenant
		}
		object, old := req.objects()
		return config.Reviewer.Tenant(ctx, &review.TenantRequest{Namespace: req.Namespace, Object: object, Old: old, DryRun: req.DryRun}), nil
	})))
}
