package review

import (
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/objects/class"
	"github.com/cozystack/affinityclass/webhook/internal/objects/helmrelease"
	"github.com/cozystack/affinityclass/webhook/internal/objects/tenant"
	"github.com/cozystack/affinityclass/webhook/internal/preview"
)

// This file exports the requests for objects other than Pods.

// HelmRelease holds the HelmRelease fields that are evaluated. It decodes from the JSON of a
// HelmRelease.
type HelmRelease = helmrelease.HelmRelease

// ReleaseRequest is a create or update of a HelmRelease. Old is nil for a create.
type ReleaseRequest = helmrelease.Request

// ValuesReference is an element of spec.valuesFrom.
type ValuesReference = helmrelease.ValuesReference

// Application holds the fields that are validated of a platform application, which is any custom
// resource whose spec can name a class.
type Application = helmrelease.Application

// ApplicationRequest is a create or update of an application. Old is nil for a create.
type ApplicationRequest = helmrelease.ApplicationRequest

// Tenant is the object of a TenantRequest.
type Tenant = tenantv1.Tenant

// TenantRequest is a change to a Tenant. Old is nil for a create, and Object is nil for a delete.
type TenantRequest = tenant.Request

// Namespace holds the fields that are evaluated of a Namespace.
type Namespace = tenant.Namespace

// AffinityClass is the object of a ClassRequest.
type AffinityClass = v1alpha1.AffinityClass

// ClassRequest is a change to an AffinityClass. Old is nil for a create, and Object is nil for a
// delete.
type ClassRequest = class.Request

// Draft is a Pod or workload from a server-side dry run, for which a placement preview is wanted.
// The preview may modify Pod.
type Draft = preview.Draft

// PreviewDetail says how much the preview of a Draft shows.
type PreviewDetail = preview.Detail

// The values of PreviewDetail.
const (
	PreviewCounts = preview.Counts // how many nodes fit
	PreviewScores = preview.Scores // also the best scores with their terms
	PreviewNames  = preview.Names  // node names and reasons
)
