package tenant

import (
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// This file warns about the child tenants and releases that lose a class through a change to a Tenant.

// The commands that list what a verdict only counts.
const (
	listTenants  = "affinityctl tenants"
	listReleases = "affinityctl workloads"
)

// Releases lists the cached HelmReleases of the given namespaces.
type Releases interface {
	Releases(namespaces []string) []*lineage.Object
}

// narrowingWarnings names the child tenants and releases that use a class which the new list of allowed classes
// removes. The new list applies to new Pods at once.
func (r *Reviewer) narrowingWarnings(req *Request, before *policy.Snapshot) []string {
	own := req.governedNamespace() // the namespace that the changed Tenant governs
	after := before.WithTenant(req.tenant())
	if allowsAllOf(before.NamespacePolicy(own), after.NamespacePolicy(own)) {
		return nil
	}

	var tenants, releases []string
	for _, namespace := range append(before.Below(own), own) {
		// Compute each namespace policy once, because the two snapshots evict each other's cached result.
		was, is := before.NamespacePolicy(namespace), after.NamespacePolicy(namespace)

		child, hasTenant := before.TenantOf(namespace)
		isDescendant := hasTenant && namespace != own
		if isDescendant && losesClass(&child, was, is) {
			tenants = append(tenants, child.Namespace+"/"+child.Name)
		}
		for _, release := range r.releasesIn(namespace) {
			class := policy.OfRelease(release).Class
			if class != "" && was.Allows(class) && !is.Allows(class) {
				releases = append(releases, release.Namespace+"/"+release.Name)
			}
		}
	}
	slices.Sort(tenants)
	slices.Sort(releases)

	title := req.subject().Title()
	var warnings []string
	if len(tenants) > 0 {
		warnings = append(warnings, message.Clip(title+": child tenants that name classes which it no longer allows, and lose them: "+
			message.NamesOrCount(tenants, len(tenants), req.HideNames, listTenants)))
	}
	if r.Releases == nil {
		warnings = append(warnings, message.Clip(title+": could not determine whether releases use a removed class, because HelmReleases were not read"))
	}
	if len(releases) > 0 {
		warnings = append(warnings, message.Clip(title+": releases whose class is no longer allowed, and whose new Pods will be denied: "+
			message.NamesOrCount(releases, len(releases), req.HideNames, listReleases)))
	}
	return warnings
}

// allowsAllOf reports whether the new namespace policy allows everything that the old one did.
func allowsAllOf(was, is *policy.NamespacePolicy) bool {
	if !is.Restricted {
		return true
	}
	return was.Restricted && !slices.ContainsFunc(was.Allowed, func(class string) bool { return !is.Allows(class) })
}

// losesClass reports whether a class that the tenant names is no longer allowed.
func losesClass(tenant *policy.Tenant, was, is *policy.NamespacePolicy) bool {
	names := tenant.Allowed
	if tenant.Default != "" {
		names = append(slices.Clone(names), tenant.Default)
	}
	return slices.ContainsFunc(names, func(class string) bool { return was.Allows(class) && !is.Allows(class) })
}

// orphanedReleaseWarnings names the releases in the namespace of a deleted Tenant. Without the
// Tenant no class is allowed there, so their new Pods are denied.
func (r *Reviewer) orphanedReleaseWarnings(req *Request, namespace string) []string {
	var names []string
	for _, release := range r.releasesIn(namespace) {
		if !release.Release.Terminating {
			names = append(names, release.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{message.Clip(fmt.Sprintf("%s: it is in use: without it no AffinityClass is allowed in namespace %s; releases whose new Pods will be denied: %s",
		req.subject().Title(), namespace, message.NamesOrCount(names, len(names), req.HideNames, "affinityctl workloads -n "+fix.Argument(namespace, "NAMESPACE"))))}
}

func (r *Reviewer) releasesIn(namespace string) []*lineage.Object {
	if r.Releases == nil {
		return nil
	}
	return r.Releases.Releases([]string{namespace})
}
