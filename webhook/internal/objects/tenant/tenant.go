// Package tenant reviews the objects that say which classes a namespace may use: Tenants and Namespaces.
package tenant

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/sources"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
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
	// HideNames makes the verdict count the affected child tenants and releases, instead of naming them.
	HideNames bool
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
	case req.Object.DeletionTimestamp != nil || req.keepsClasses():
		return req.verdict(verdict.Allowed, verdict.Unchanged)
	}

	v := req.verdict(verdict.Allowed, verdict.TenantSound)
	if d := req.checkName(); d != nil {
		return v.Deny(d)
	}

	before, err := r.Policies.Current(ctx, req.Namespace)
	if err != nil {
		return v.Deny(verdict.PolicyUnread(err))
	}
	deniedByCache := req.checkClasses(before) != nil
	if deniedByCache {
		// The cache may be stale, so check again with a live read before denying.
		live, err := r.Policies.Live(ctx, req.governedNamespace(), req.namedClasses())
		if err != nil {
			return v.Deny(verdict.PolicyUnread(err))
		}
		if d := req.checkClasses(live); d != nil {
			v = v.Deny(classref.Suggest(ctx, r.Policies, req.Namespace, d))
			if req.isRestoredEarly(live, d) {
				return v.AdmitWithWarning("admitted because it is being restored")
			}
			return v
		}
	}

	v.Warnings = r.narrowingWarnings(req, before)
	return v
}

// isRestoredEarly reports whether a restored Tenant is denied only because its parent or a class is yet to be restored.
// Velero would not try again. A forged label gains nothing, because the lists of all parents apply when they are read.
func (req *Request) isRestoredEarly(policies *policy.Snapshot, denial *verdict.Denial) bool {
	_, isRestored := req.Object.Labels[affinityclass.RestoreLabel]
	lacksParent := policies.WithTenant(req.tenant()).NamespacePolicy(req.governedNamespace()).Missing
	return req.Old == nil && isRestored && (lacksParent || denial.Missing != "")
}

// tenant converts the object for package policy.
func (req *Request) tenant() policy.Tenant {
	spec := &req.Object.Spec
	return policy.Tenant{Namespace: req.Namespace, Name: req.Object.Name, Allowed: spec.AllowedAffinityClasses, Default: spec.DefaultAffinityClass}
}

// governedNamespace returns the namespace that the Tenant governs, or "" if its name maps to none.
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

// keepsClasses reports whether an update keeps the list of allowed classes and the default class. A nil list sets no
// restriction, so it differs from an empty one.
func (req *Request) keepsClasses() bool {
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

	// To find what the parents allow, compute the namespace policy as if the Tenant had no list of its own.
	unrestricted := tenant
	unrestricted.Allowed = nil
	byParents := policies.WithTenant(unrestricted).NamespacePolicy(req.governedNamespace())

	for _, name := range tenant.Allowed {
		ref := &classref.Ref{Class: name, Field: classref.AllowedField}
		if d := checkAllowedByParents(ref, byParents); d != nil {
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
	if tenant.Allowed != nil && !slices.Contains(tenant.Allowed, tenant.Default) {
		return defaultNotListed(ref, tenant.Allowed)
	}
	if d := checkAllowedByParents(ref, byParents); d != nil {
		return d
	}
	return req.checkExists(ref, policies)
}

// checkExists returns a denial if a class that the request adds to the Tenant is missing, invalid or being deleted.
// A class that the stored Tenant already names is not checked, so that its deletion does not block other edits.
func (req *Request) checkExists(ref *classref.Ref, policies *policy.Snapshot) *verdict.Denial {
	if req.Old != nil {
		old := &req.Old.Spec
		if slices.Contains(old.AllowedAffinityClasses, ref.Class) || old.DefaultAffinityClass == ref.Class {
			return nil
		}
	}
	return classref.CheckExists(ref, policies)
}

// subject identifies the Tenant in a verdict.
func (req *Request) subject() verdict.Subject {
	tenant := cmp.Or(req.Object, req.Old)
	return verdict.Subject{Kind: "Tenant", Namespace: req.Namespace, Name: tenant.Name}
}

func (req *Request) verdict(kind verdict.Kind, reason verdict.Reason) verdict.Verdict {
	return verdict.Verdict{Kind: kind, Reason: reason, Facts: verdict.Facts{Subject: req.subject(), DryRun: req.DryRun}}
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

	// Ask for one more name than the message shows, because the Tenant itself may be among them.
	names, total, err := r.Subtenants.Subtenants(ctx, governs, message.MaxNamed+1)
	if err != nil {
		return v.Deny(verdict.PolicyUnread(err))
	}
	isRoot := governs == req.Namespace // only the root Tenant is stored in the namespace that it governs
	if isRoot {
		names = slices.DeleteFunc(names, func(name string) bool { return name == req.Old.Name })
		total--
	}

	if total <= 0 { // negative if the root Tenant was no longer listed
		v.Warnings = r.orphanedReleaseWarnings(req, governs)
		return v
	}
	return v.Deny(&verdict.Denial{Kind: verdict.Denied, Reason: verdict.TenantInUse, Code: http.StatusForbidden, Cause: verdict.CauseReferrer,
		Problem: "it has child tenants: " + message.NamesOrCount(names, total, req.HideNames, listTenants), Fixes: verdict.ByUser("delete them first")})

}

// checkAllowedByParents returns a denial if a Tenant names a class that its parent tenants do not
// allow.
func checkAllowedByParents(r *classref.Ref, nsPolicy *policy.NamespacePolicy) *verdict.Denial {
	if nsPolicy.Allows(r.Class) {
		return nil
	}

	who := "the parent tenants"
	advice := "allow it in the parent Tenant"
	if ancestor := nsPolicy.RestrictedByAncestor; ancestor != "" {
		who += " and the annotation of namespace " + ancestor
		advice = classref.AllowInAncestor(ancestor)
	}
	allow := fix.Fix{Kind: fix.AllowClass, Actor: fix.Admin, Text: advice}
	return classref.NotAllowed(r, nsPolicy, who+" allow", append(verdict.ByUser("remove it"), allow))
}

// defaultNotListed is the denial for a default class that is missing from the Tenant's own
// list of allowed classes.
func defaultNotListed(r *classref.Ref, list []string) *verdict.Denial {
	return &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassNotAllowed, Code: http.StatusForbidden, Cause: verdict.CauseClass, Field: r.Field,
		Problem: fmt.Sprintf("%s is not in the Tenant's own list, %s: %s", r, classref.AllowedField, cmp.Or(strings.Join(list, ", "), "which is empty")),
		Fixes:   append(verdict.ByUser("name another default"), fix.Fix{Kind: fix.AllowClass, Actor: fix.Admin, Text: "add it to that list"})}
}
