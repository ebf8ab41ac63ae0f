// Package tenant reviews the objects that say which classes a namespace may use: Tenants and Namespaces.
package tenant

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/classref"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/sources"
	"github.com/cozystack/affinityclass/webhook/internal/verdict"
)

// Reviewer validates Tenants.
type Reviewer struct {
	Policies   sources.Policies
	Subtenants Subtenants
	Releases   Releases // nil if the HelmReleases were not read
}

// Tenant is the object of a Request.
type Tenant = tenantv1.Tenant

// Request is a change to a Tenant. Old is nil for a create, and Object is nil for a delete.
type Request struct {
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
func (r *Reviewer) Tenant(ctx context.Context, req *Request) verdict.Verdict {
	switch {
	case req.Object == nil:
		return r.tenantDeletion(ctx, req)
	case req.Object.DeletionTimestamp != nil || req.keepsLists():
		return req.verdict(verdict.Allowed, verdict.Unchanged)
	}
	v := req.verdict(verdict.Allowed, verdict.TenantSound)
	if d := req.checkName(); d != nil {
		return verdict.Deny(v, d)
	}
	before, err := r.Policies.Current(ctx, req.Namespace)
	if err != nil {
		return verdict.Deny(v, verdict.PolicyUnread(err))
	}
	if req.checkClasses(before) != nil {
		live, err := r.Policies.Live(ctx, req.governedNamespace(), req.namedClasses())
		if err != nil {
			return verdict.Deny(v, verdict.PolicyUnread(err))
		}
		if d := req.checkClasses(live); d != nil {
			return verdict.Deny(v, classref.Suggest(ctx, r.Policies, req.Namespace, d))
		}
	}
	v.Warnings = r.narrowingWarnings(req, before)
	return v
}

// tenant converts the object for package policy.
func (req *Request) tenant() policy.Tenant {
	spec := &req.Object.Spec
	return policy.Tenant{Namespace: req.Namespace, Name: req.Object.Name, Allowed: spec.AllowedAffinityClasses, Default: spec.DefaultAffinityClass}
}

func (req *Request) governedNamespace() string {
	tenant := req.tenant()
	namespace, _ := tenant.Governs()
	return namespace
}

// namedClasses returns the allowed classes and the default class.
func (req *Request) namedClasses() []string {
	names := slices.Clone(req.Object.Spec.AllowedAffinityClasses)
	if name := req.Object.Spec.DefaultAffinityClass; name != "" {
		names = append(names, name)
	}
	return names
}

func (req *Request) keepsLists() bool {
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
func (req *Request) checkName() *verdict.Denial {
	if req.governedNamespace() != "" {
		return nil
	}
	return &verdict.Denial{Kind: verdict.Denied, Reason: verdict.TenantMalformed, Code: http.StatusBadRequest, Field: "metadata", Cause: verdict.CauseClass,
		Problem: fmt.Sprintf("Tenant %s in namespace %s does not map to a tenant namespace", req.Object.Name, req.Namespace),
		Fixes:   verdict.ByUser("give it a name without dashes, in the namespace of its parent, such as " + tenantv1.Root)}
}

const defaultField = "spec.defaultAffinityClass"

// checkClasses returns a denial if the Tenant names a class that its parents do not allow or that
// does not exist.
func (req *Request) checkClasses(policies *policy.Snapshot) *verdict.Denial {
	tenant := req.tenant()
	list := tenant.Allowed
	tenant.Allowed = nil
	left := policies.WithTenant(tenant).Tenancy(req.governedNamespace()) // what the parents allow
	tenant.Allowed = list
	own := policies.WithTenant(tenant).Tenancy(req.governedNamespace())
	for _, name := range list {
		ref := &classref.Ref{Class: name, Field: classref.AllowedField}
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
	ref := &classref.Ref{Class: tenant.Default, Field: defaultField}
	if list != nil && !slices.Contains(list, tenant.Default) {
		return defaultNotListed(ref, list)
	}
	if d := checkAllowedByParents(ref, own); d != nil {
		return d
	}
	return req.checkExists(ref, policies)
}

// checkExists checks only the classes that the update adds.
func (req *Request) checkExists(ref *classref.Ref, policies *policy.Snapshot) *verdict.Denial {
	if old := req.Old; old != nil && (slices.Contains(old.Spec.AllowedAffinityClasses, ref.Class) || old.Spec.DefaultAffinityClass == ref.Class) {
		return nil
	}
	return classref.CheckExists(ref, policies)
}

func (req *Request) subject() *Tenant {
	if req.Object != nil {
		return req.Object
	}
	return req.Old
}

func (req *Request) verdict(kind verdict.Kind, reason verdict.Reason) verdict.Verdict {
	return verdict.Verdict{Kind: kind, Reason: reason, Facts: verdict.Facts{
		Subject: verdict.Subject{Kind: "Tenant", Namespace: req.Namespace, Name: req.subject().Name}, DryRun: req.DryRun,
	}}
}

// Releases lists the cached HelmReleases of the given namespaces.
type Releases interface {
	Releases(namespaces []string) []*lineage.Object
}

// narrowingWarnings names the child tenants and releases that use a class which the new allow-list
// removes. The new list applies to new Pods at once.
func (r *Reviewer) narrowingWarnings(req *Request, before *policy.Snapshot) []string {
	tenant, governs, title := req.tenant(), req.governedNamespace(), verdict.Title(req.verdict(verdict.Allowed, verdict.TenantSound).Facts.Subject)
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
		for _, release := range r.releasesIn(namespace) {
			if class := policy.OfRelease(release).Class; class != "" && was.Allows(class) && !is.Allows(class) {
				releases = append(releases, release.Namespace+"/"+release.Name)
			}
		}
	}
	slices.Sort(tenants)
	slices.Sort(releases)
	var warnings []string
	if len(tenants) > 0 {
		warnings = append(warnings, message.Clip(title+": these child tenants name classes that it no longer allows, and lose them: "+bounded.JoinTruncated(tenants, message.MaxNamed, len(tenants))))
	}
	if r.Releases == nil {
		warnings = append(warnings, message.Clip(title+": could not determine whether releases use a removed class, because HelmReleases were not read"))
	}
	if len(releases) > 0 {
		warnings = append(warnings, message.Clip(title+": the class of these releases is no longer allowed, and their new Pods will be denied: "+bounded.JoinTruncated(releases, message.MaxNamed, len(releases))))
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
func (r *Reviewer) tenantDeletion(ctx context.Context, req *Request) verdict.Verdict {
	v := req.verdict(verdict.Allowed, verdict.TenantSound)
	tenant := policy.Tenant{Namespace: req.Namespace, Name: req.Old.Name}
	governs, ok := tenant.Governs()
	if !ok {
		return v
	}
	names, total, err := r.Subtenants.Subtenants(ctx, governs, message.MaxNamed+1)
	if err != nil {
		return verdict.Deny(v, verdict.PolicyUnread(err))
	}
	if governs == req.Namespace { // the root Tenant is stored in its own namespace
		names = slices.DeleteFunc(names, func(name string) bool { return name == req.Old.Name })
		total--
	}
	if total <= 0 {
		v.Warnings = r.orphanedReleaseWarnings(req, governs)
		return v
	}
	return verdict.Deny(v, &verdict.Denial{Kind: verdict.Denied, Reason: verdict.TenantInUse, Code: http.StatusForbidden, Cause: verdict.CauseReferrer,
		Problem: "it has child tenants: " + bounded.JoinTruncated(names, message.MaxNamed, total), Fixes: verdict.ByUser("delete them first")})
}

// orphanedReleaseWarnings names the releases in the namespace of a deleted Tenant. Without the
// Tenant no class is allowed there, so their new Pods are denied.
func (r *Reviewer) orphanedReleaseWarnings(req *Request, governs string) []string {
	var names []string
	for _, release := range r.releasesIn(governs) {
		if !release.Release.Terminating {
			names = append(names, release.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{message.Clip(fmt.Sprintf("%s: it is in use: without it no AffinityClass is allowed in namespace %s, and new Pods of these releases will be denied: %s",
		verdict.Title(req.verdict(verdict.Allowed, verdict.TenantSound).Facts.Subject), governs, bounded.JoinTruncated(names, message.MaxNamed, len(names))))}
}

// checkAllowedByParents returns a denial if a Tenant names a class that its parent tenants do not
// allow.
func checkAllowedByParents(r *classref.Ref, left *policy.Tenancy) *verdict.Denial {
	if left.Allows(r.Class) {
		return nil
	}
	who, allow := "the parent tenants", "allow it in the parent Tenant"
	if above := left.RestrictedByAncestor; above != "" {
		who, allow = who+" and the annotation of namespace "+above, "allow it"+inAnnotationOf(above)
	}
	return classref.NotAllowed(r, left, who+" allow", append(verdict.ByUser("remove it"), verdict.ByAdmin(allow)...))
}

// inAnnotationOf names the places that must allow a class if an ancestor's annotation restricts a tenant.
func inAnnotationOf(ancestor string) string {
	return " in the Tenants and in annotation " + policy.AllowedClassesAnnotation + " of namespace " + ancestor
}

// defaultNotListed is the denial for a default class that is missing from the Tenant's own
// allow-list.
func defaultNotListed(r *classref.Ref, list []string) *verdict.Denial {
	return &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassNotAllowed, Code: http.StatusForbidden, Cause: verdict.CauseClass, Field: r.Field,
		Problem: fmt.Sprintf("%s is not in the Tenant's own list, %s: %s", r, classref.AllowedField, cmp.Or(strings.Join(list, ", "), "which is empty")),
		Fixes:   verdict.ByUser("add it there, or name another default")}
}

func (r *Reviewer) releasesIn(namespace string) []*lineage.Object {
	if r.Releases == nil {
		return nil
	}
	return r.Releases.Releases([]string{namespace})
}
