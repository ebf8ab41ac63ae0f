package review

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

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
