package webhook

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/go-json-experiment/json/jsontext"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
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
	decide := func(ctx context.Context, req *request[review.Application]) (review.Verdict, error) {
		isApplication := req.Resource.Group == applicationGroup && req.Resource != tenantResource && req.Subresource == ""
		if !isApplication || !req.isCreateOrUpdate() {
			return review.Verdict{}, errNotApplication
		}

		object, old := req.objects()
		verdict := config.Reviewer.Application(ctx, &review.ApplicationRequest{
			Namespace: req.Namespace, Object: object, Old: old, DryRun: req.DryRun, AdmitUnknown: true,
		})
		verdict.Warnings = append(warnAboutApplicationVolumes(ctx, &config, req, &verdict), verdict.Warnings...)
		return verdict, nil
	}
	return newHandler(&config, alwaysFailOpen, newEndpoint(withReporting(&config, applicationsLabel, decide)))
}

// ValidateTenant returns a handler that validates a Tenant, and denies the deletion of one that has
// subtenants.
func ValidateTenant(config Config) http.Handler {
	decide := func(ctx context.Context, req *request[rawTenant]) (review.Verdict, error) {
		if !req.isFor(tenantResource) || !req.hasAnyObject() {
			return review.Verdict{}, errNotTenant
		}

		rawObject, rawOld := req.objects()
		object, err := rawObject.decode()
		if err != nil {
			return review.Verdict{}, err
		}
		old, _ := rawOld.decode() // ignore the error, so that a malformed stored Tenant can be fixed or deleted

		return config.Reviewer.Tenant(ctx, &review.TenantRequest{
			Namespace: req.Namespace, Object: object, Old: old, DryRun: req.DryRun, HideNames: hidesNames(ctx),
		}), nil
	}
	// The nil failurePolicy denies a request that cannot be evaluated.
	return newHandler(&config, nil, newEndpoint(withReporting(&config, tenantResource.Resource, decide)))
}

// rawTenant is a Tenant whose spec is not decoded yet. A platform that serves Tenants itself may
// store any value in the spec.
type rawTenant struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     jsontext.Value    `json:"spec"`
}

// decode returns the Tenant, or nil if t is nil. If the spec is malformed, it returns an error
// together with a Tenant that allows no class.
func (t *rawTenant) decode() (*review.Tenant, error) {
	if t == nil {
		return nil, nil
	}

	tenant := &review.Tenant{ObjectMeta: t.Metadata}
	if len(t.Spec) == 0 {
		return tenant, nil
	}
	err := bounded.Unmarshal(t.Spec, &tenant.Spec, bounded.WholeText)
	if err == nil {
		return tenant, nil
	}

	tenant.Spec.AllowedAffinityClasses = []string{} // nil would allow every class
	tenant.Spec.DefaultAffinityClass = ""
	if many, ok := errors.AsType[*bounded.TooMany](err); ok {
		// Only the spec was decoded, so make the path in the error relative to the Tenant.
		return tenant, &bounded.TooMany{Place: "spec." + many.Place, Names: many.Names}
	}
	return tenant, fmt.Errorf("spec.allowedAffinityClasses must be a list of class names, and spec.defaultAffinityClass one name: %w", err)
}
