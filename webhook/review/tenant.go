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

// Tenant is the object of a TenantRequest.
type Tenant = tenantv1.Tenant

// TenantRequest is a change of a Tenant: Object alone is a creation, Old alone a
// deletion.
type TenantRequest struct {
	Namespace   string
	Object, Old *Tenant
	DryRun      bool
}

// Subtenants tells which tenants live in a namespace, read live: up to limit of their
// names, sorted, and how many there are in all.
type Subtenants interface {
	Subtenants(ctx context.Context, namespace string, limit int) (names []string, total int, err error)
}

// Tenant judges a change of a Tenant: that it can govern, that it stays within its parent's
// effective list, and that what it names exists. It is the child that is denied when
// parent and child contradict each other; a parent may be narrowed, and is told whom
// that hits.
func (r *Reviewer) Tenant(ctx context.Context, req *TenantRequest) Verdict {
	switch {
	case req.Object == nil:
		return r.tenantDeletion(ctx, req)
	case req.Object.DeletionTimestamp != nil || req.keepsLists():
		return req.verdict(Allowed, Unchanged)
	}
	v := req.verdict(Allowed, TenantSound)
	if d := req.placed(); d != nil {
		return v.deny(d)
	}
	before, err := r.policies.Current(ctx, req.Namespace)
	if err != nil {
		return v.deny(policyUnread(err))
	}
	if req.denied(before) != nil {
		live, err := r.policies.Live(ctx, req.governs(), req.named())
		if err != nil {
			return v.deny(policyUnread(err))
		}
		if d := req.denied(live); d != nil {
			return v.deny(d)
		}
	}
	v.Warnings = r.narrowed(req, before)
	return v
}

// tenant is the Tenant as policy knows it.
func (req *TenantRequest) tenant() policy.Tenant {
	spec := &req.Object.Spec
	return policy.Tenant{Namespace: req.Namespace, Name: req.Object.Name, Allowed: spec.AllowedAffinityClasses, Default: spec.DefaultAffinityClass}
}

func (req *TenantRequest) governs() string {
	tenant := req.tenant()
	namespace, _ := tenant.Governs()
	return namespace
}

// named lists the classes that the Tenant names.
func (req *TenantRequest) named() []string {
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

// placed wants a name and a namespace by which the Tenant governs. All else of its
// form the API server has looked at, where the CustomResourceDefinition is ours; where
// it is not, what of a list is no name is the name of no class.
func (req *TenantRequest) placed() *denial {
	if req.governs() != "" {
		return nil
	}
	return &denial{kind: Denied, reason: TenantMalformed, code: http.StatusBadRequest, field: "metadata", cause: CauseClass,
		what: fmt.Sprintf("no namespace can belong to a Tenant %s in namespace %s", req.Object.Name, req.Namespace),
		todo: "give it a name without dashes, in the namespace of its parent, such as " + tenantv1.Root}
}

const (
	allowedField = "spec.allowedAffinityClasses"
	defaultField = "spec.defaultAffinityClass"
)

// denied holds the Tenant to what its parents leave it, and to the classes there are.
func (req *TenantRequest) denied(policies *policy.Snapshot) *denial {
	tenant := req.tenant()
	list := tenant.Allowed
	tenant.Allowed = nil
	left := policies.WithTenant(tenant).Tenancy(req.governs()) // what the parents leave
	tenant.Allowed = list
	own := policies.WithTenant(tenant).Tenancy(req.governs())
	for _, name := range list {
		ref := &classRef{class: name, field: allowedField}
		if d := within(ref, left); d != nil {
			return d
		}
		if d := req.exists(ref, policies); d != nil {
			return d
		}
	}
	if tenant.Default == "" {
		return nil
	}
	ref := &classRef{class: tenant.Default, field: defaultField}
	if list != nil && !slices.Contains(list, tenant.Default) {
		return outsideOwn(ref, list)
	}
	if d := within(ref, own); d != nil {
		return d
	}
	return req.exists(ref, policies)
}

// exists asks only for what the Tenant did not name before.
func (req *TenantRequest) exists(ref *classRef, policies *policy.Snapshot) *denial {
	if old := req.Old; old != nil && (slices.Contains(old.Spec.AllowedAffinityClasses, ref.class) || old.Spec.DefaultAffinityClass == ref.class) {
		return nil
	}
	return exists(ref, policies)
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

// Releases lists the releases of namespaces, as they are remembered.
type Releases interface {
	Releases(namespaces []string) []*lineage.Object
}

// maxNamed is how many of those that a change hits a message names.
const maxNamed = 5

// narrowed warns of whom a new list hits: tenants below whose own lists or defaults
// go beyond it, and releases whose class is no longer allowed. The intersection holds
// at once, for new Pods.
func (r *Reviewer) narrowed(req *TenantRequest, before *policy.Snapshot) []string {
	tenant, governs, title := req.tenant(), req.governs(), req.verdict(Allowed, TenantSound).Facts.Subject.title()
	after := before.WithTenant(tenant)
	if widens(before.Tenancy(governs), after.Tenancy(governs)) {
		return nil
	}
	var tenants, releases []string
	for _, namespace := range append(before.Below(governs), governs) {
		was, is := before.Tenancy(namespace), after.Tenancy(namespace) // once: each has the other found anew
		if own, ok := before.TenantOf(namespace); ok && namespace != governs && loses(&own, was, is) {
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
		warnings = append(warnings, clip(title+": the lists of these tenants go beyond it, and hold only where both allow: "+bounded.JoinTruncated(tenants, maxNamed, len(tenants))))
	}
	if _, unread := r.options.Releases.(Unread); unread {
		warnings = append(warnings, clip(title+": whether the class of a release is no longer allowed could not be told: no release was read"))
	}
	if len(releases) > 0 {
		warnings = append(warnings, clip(title+": the class of these releases is no longer allowed, and their new Pods will be refused: "+bounded.JoinTruncated(releases, maxNamed, len(releases))))
	}
	return warnings
}

// widens says whether all that was allowed still is.
func widens(was, is *policy.Tenancy) bool {
	if !is.Restricted {
		return true
	}
	return was.Restricted && !slices.ContainsFunc(was.Allowed, func(class string) bool { return !is.Allows(class) })
}

// loses says whether something that the tenant names itself was allowed and is not.
func loses(own *policy.Tenant, was, is *policy.Tenancy) bool {
	names := own.Allowed
	if own.Default != "" {
		names = append(slices.Clone(names), own.Default)
	}
	return slices.ContainsFunc(names, func(class string) bool { return was.Allows(class) && !is.Allows(class) })
}

// tenantDeletion forbids to orphan children: their path would have a hole, and a lost
// policy allows nothing.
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
	if governs == req.Namespace { // the root lives in its own namespace
		names = slices.DeleteFunc(names, func(name string) bool { return name == req.Old.Name })
		total--
	}
	if total <= 0 {
		v.Warnings = r.leftAlone(req, governs)
		return v
	}
	return v.deny(&denial{kind: Denied, reason: TenantInUse, code: http.StatusForbidden, cause: CauseReferrer,
		what: "it has tenants below it: " + bounded.JoinTruncated(names, maxNamed, total), todo: "delete them first"})
}

// leftAlone warns of releases in the namespace of a Tenant that is deleted: without it no
// class is allowed there, so no new Pod.
func (r *Reviewer) leftAlone(req *TenantRequest, governs string) []string {
	var names []string
	for _, release := range r.options.Releases.Releases([]string{governs}) {
		if !release.Release.Terminating {
			names = append(names, release.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{clip(fmt.Sprintf("%s: it is in use: without it no AffinityClass is allowed in namespace %s, and new Pods of these releases will be refused: %s",
		req.verdict(Allowed, TenantSound).Facts.Subject.title(), governs, bounded.JoinTruncated(names, maxNamed, len(names))))}
}
