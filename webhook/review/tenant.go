package review

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// This file validates the AffinityClass settings of a Tenant.

// Tenant is the object of a TenantRequest.
type Tenant = tenantv1.Tenant

// TenantRequest is a change to a Tenant. Old is nil for a create, and Object is nil for a delete.
type TenantRequest struct {
	Namespace   string
	Object, Old *Tenant
	DryRun      bool
}

// Subtenants lists the Tenants in a namespace with a live read. It returns up to limit sorted names
// and the total count.
type Subtenants interface {
	Subtenants(ctx context.Context, namespace string, limit int) (names []string, total int, err error)
}

// Tenant validates a change to a Tenant: its name must map to a namespace, and its classes must
// exist and be allowed by its parents. If a parent and a child conflict, the child is denied. A
// parent may shorten its list, and gets a warning that names who is affected.
func (r *Reviewer) Tenant(ctx context.Context, req *TenantRequest) Verdict {
	switch {
	case req.Object == nil:
		return r.tenantDeletion(ctx, req)
	case req.Object.DeletionTimestamp != nil || req.keepsLists():
		return req.verdict(Allowed, Unchanged)
	}
	v := req.verdict(Allowed, TenantSound)
	if d := req.checkName(); d != nil {
		return v.deny(d)
	}
	before, err := r.policies.Current(ctx, req.Namespace)
	if err != nil {
		return v.deny(policyUnread(err))
	}
	if req.checkClasses(before) != nil {
		live, err := r.policies.Live(ctx, req.governedNamespace(), req.namedClasses())
		if err != nil {
			return v.deny(policyUnread(err))
		}
		if d := req.checkClasses(live); d != nil {
			return v.deny(r.suggestClass(ctx, req.Namespace, d))
		}
	}
	v.Warnings = r.narrowingWarnings(req, before)
	return v
}

// tenant converts the object for package policy.
func (req *TenantRequest) tenant() policy.Tenant {
	spec := &req.Object.Spec
	return policy.Tenant{Namespace: req.Namespace, Name: req.Object.Name, Allowed: spec.AllowedAffinityClasses, Default: spec.DefaultAffinityClass}
}

func (req *TenantRequest) governedNamespace() string {
	tenant := req.tenant()
	namespace, _ := tenant.Governs()
	return namespace
}

// namedClasses returns the allowed classes and the default class.
func (req *TenantRequest) namedClasses() []string {
	names := slices.Clone(req.Object.Spec.AllowedAffinityClasses)
	if name := req.Object.Spec.DefaultAffinityClass; name != "" {
		names = append(names, name)
	}
	return names
}

func (req *TenantRequest) keepsLists() bool {
	if req.Old == nil {
		return false
	}
	before, after := &req.Old.Spec, &req.Object.Spec
	return before.DefaultAffinityClass == after.DefaultAffinityClass &&
		(before.AllowedAffinityClasses == nil) == (after.AllowedAffinityClasses == nil) &&
		slices.Equal(before.AllowedAffinityClasses, after.AllowedAffinityClasses)
}

// checkName returns a denial if the Tenant's name and namespace map to no tenant namespace. The
// other fields are validated by our CRD. Where a platform serves Tenants itself, an invalid class
// name simply matches no class.
func (req *TenantRequest) checkName() *denial {
	if req.governedNamespace() != "" {
		return nil
	}
	return &denial{kind: Denied, reason: TenantMalformed, code: http.StatusBadRequest, field: "metadata", cause: CauseClass,
		problem: fmt.Sprintf("Tenant %s in namespace %s does not map to a tenant namespace", req.Object.Name, req.Namespace),
		fixes:   byUser("give it a name without dashes, in the namespace of its parent, such as " + tenantv1.Root)}
}

const (
	allowedField = "spec.allowedAffinityClasses"
	defaultField = "spec.defaultAffinityClass"
)

// checkClasses returns a denial if the Tenant names a class that its parents do not allow or that
// does not exist.
func (req *TenantRequest) checkClasses(policies *policy.Snapshot) *denial {
	tenant := req.tenant()
	list := tenant.Allowed
	tenant.Allowed = nil
	left := policies.WithTenant(tenant).Tenancy(req.governedNamespace()) // what the parents allow
	tenant.Allowed = list
	own := policies.WithTenant(tenant).Tenancy(req.governedNamespace())
	for _, name := range list {
		ref := &classRef{class: name, field: allowedField}
		if d := checkAllowedByParents(ref, left); d != nil {
			return d
		}
		if d := req.checkExists(ref, policies); d != nil {
			return d
		}
	}
	if tenant.Default == "" {
		return nil
	}
	ref := &classRef{class: tenant.Default, field: defaultField}
	if list != nil && !slices.Contains(list, tenant.Default) {
		return defaultNotListed(ref, list)
	}
	if d := checkAllowedByParents(ref, own); d != nil {
		return d
	}
	return req.checkExists(ref, policies)
}

// checkExists checks only the classes that the update adds.
func (req *TenantRequest) checkExists(ref *classRef, policies *policy.Snapshot) *denial {
	if old := req.Old; old != nil && (slices.Contains(old.Spec.AllowedAffinityClasses, ref.class) || old.Spec.DefaultAffinityClass == ref.class) {
		return nil
	}
	return checkClassExists(ref, policies)
}

func (req *TenantRequest) subject() *Tenant {
	if req.Object != nil {
		return req.Object
	}
	return req.Old
}

func (req *TenantRequest) verdict(kind Kind, reason Reason) Verdict {
	return Verdict{Kind: kind, Reason: reason, Facts: Facts{
		Subject: Subject{"Tenant", req.Namespace, req.subject().Name}, DryRun: req.DryRun,
	}}
}

// Releases lists the cached HelmReleases of the given namespaces.
type Releases interface {
	Releases(namespaces []string) []*lineage.Object
}

// maxNamed limits how many affected objects a message names.
const maxNamed = 5

// narrowingWarnings names the child tenants and releases that use a class which the new allow-list
// removes. The new list applies to new Pods at once.
func (r *Reviewer) narrowingWarnings(req *TenantRequest, before *policy.Snapshot) []string {
	tenant, governs, title := req.tenant(), req.governedNamespace(), req.verdict(Allowed, TenantSound).Facts.Subject.title()
	after := before.WithTenant(tenant)
	if allowsAllOf(before.Tenancy(governs), after.Tenancy(governs)) {
		return nil
	}
	var tenants, releases []string
	for _, namespace := range append(before.Below(governs), governs) {
		was, is := before.Tenancy(namespace), after.Tenancy(namespace) // computed once, because the two snapshots evict each other's cached result
		if own, ok := before.TenantOf(namespace); ok && namespace != governs && losesClass(&own, was, is) {
			tenants = append(tenants, own.Namespace+"/"+own.Name)
		}
		for _, release := range r.options.Releases.Releases([]string{namespace}) {
			if class := policy.OfRelease(release).Class; class != "" && was.Allows(class) && !is.Allows(class) {
				releases = append(releases, release.Namespace+"/"+release.Name)
			}
		}
	}
	slices.Sort(tenants)
	slices.Sort(releases)
	var warnings []string
	if len(tenants) > 0 {
		warnings = append(warnings, clip(title+": these child tenants name classes that it no longer allows, and lose them: "+bounded.JoinTruncated(tenants, maxNamed, len(tenants))))
	}
	if _, unread := r.options.Releases.(Unread); unread {
		warnings = append(warnings, clip(title+": could not determine whether releases use a removed class, because HelmReleases were not read"))
	}
	if len(releases) > 0 {
		warnings = append(warnings, clip(title+": the class of these releases is no longer allowed, and their new Pods will be denied: "+bounded.JoinTruncated(releases, maxNamed, len(releases))))
	}
	return warnings
}

// allowsAllOf reports whether the new tenancy allows everything that the old one did.
func allowsAllOf(was, is *policy.Tenancy) bool {
	if !is.Restricted {
		return true
	}
	return was.Restricted && !slices.ContainsFunc(was.Allowed, func(class string) bool { return !is.Allows(class) })
}

// losesClass reports whether a class that the tenant names is no longer allowed.
func losesClass(own *policy.Tenant, was, is *policy.Tenancy) bool {
	names := own.Allowed
	if own.Default != "" {
		names = append(slices.Clone(names), own.Default)
	}
	return slices.ContainsFunc(names, func(class string) bool { return was.Allows(class) && !is.Allows(class) })
}

// tenantDeletion denies deleting a Tenant that has children. Their chain of parents would have a
// gap, and a missing Tenant allows no class.
func (r *Reviewer) tenantDeletion(ctx context.Context, req *TenantRequest) Verdict {
	v := req.verdict(Allowed, TenantSound)
	tenant := policy.Tenant{Namespace: req.Namespace, Name: req.Old.Name}
	governs, ok := tenant.Governs()
	if !ok {
		return v
	}
	names, total, err := r.options.Subtenants.Subtenants(ctx, governs, maxNamed+1)
	if err != nil {
		return v.deny(policyUnread(err))
	}
	if governs == req.Namespace { // the root Tenant is stored in its own namespace
		names = slices.DeleteFunc(names, func(name string) bool { return name == req.Old.Name })
		total--
	}
	if total <= 0 {
		v.Warnings = r.orphanedReleaseWarnings(req, governs)
		return v
	}
	return v.deny(&denial{kind: Denied, reason: TenantInUse, code: http.StatusForbidden, cause: CauseReferrer,
		problem: "it has child tenants: " + bounded.JoinTruncated(names, maxNamed, total), fixes: byUser("delete them first")})
}

// orphanedReleaseWarnings names the releases in the namespace of a deleted Tenant. Without the
// Tenant no class is allowed there, so their new Pods are denied.
func (r *Reviewer) orphanedReleaseWarnings(req *TenantRequest, governs string) []string {
	var names []string
	for _, release := range r.options.Releases.Releases([]string{governs}) {
		if !release.Release.Terminating {
			names = append(names, release.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{clip(fmt.Sprintf("%s: it is in use: without it no AffinityClass is allowed in namespace %s, and new Pods of these releases will be denied: %s",
		req.verdict(Allowed, TenantSound).Facts.Subject.title(), governs, bounded.JoinTruncated(names, maxNamed, len(names))))}
}
