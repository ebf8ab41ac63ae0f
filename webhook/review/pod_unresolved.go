package review

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// This file decides the verdict on a Pod whose owners could not be followed to a HelmRelease.

// Deployers lists the HelmReleases that deploy into a namespace: those in the namespace, and
// those that name it as their target. The list may come from a cache.
type Deployers interface {
	Deploying(ctx context.Context, namespace string) ([]*lineage.Object, error)
}

// errOwnerMatters reports that a Pod would be denied under at least one possible owner.
var errOwnerMatters = errors.New("the verdict depends on the owner")

// tolerate turns a denial that the Pod itself did not cause into a warning, where that is safe.
//
// In warn and audit mode that is every denial. In deny mode it is a denial for an unreadable or
// missing owner, if the Pod would be admitted whichever release it belongs to. If live is not
// nil, a release that keeps the Pod out is read again with it first.
func (r *Reviewer) tolerate(ctx context.Context, p *podReview, v Verdict, cached, live lineage.Getter) Verdict {
	if v.Admits() {
		return v
	}
	enforcing := enforces(p.request.Mode)
	if !enforcing {
		live = nil
	}
	if p.unresolved() && r.options.Deployers != nil {
		switch err := r.admittedUnderAnyOwner(ctx, p, cached, live); {
		case err == nil:
			v.Facts.Action = string(p.request.Mode.Milder(v1alpha1.Warn))
			return v.admitWithWarning("admitted because the Pod would be allowed whichever release owns it; a class annotation on that owner has no effect")
		case enforcing && v.Kind == Denied && !errors.Is(err, errOwnerMatters):
			return p.policyUnread(err)
		}
	}
	if enforcing {
		return v
	}
	v.Facts.Action = string(p.request.Mode.Milder(v1alpha1.Deny))
	return v.admitWithWarning(notEnforced(p.request.Mode))
}

// unresolved reports whether the owner walk ended at an unreadable or missing owner.
func (p *podReview) unresolved() bool {
	switch p.outcome.(type) {
	case lineage.Unknown, lineage.Broken:
		return true
	}
	return false
}

// admittedUnderAnyOwner returns nil if deny mode would admit the Pod as a Pod of no release, and
// as a Pod of each release that could be above it. It returns errOwnerMatters if not, and any
// other error if that could not be determined.
func (r *Reviewer) admittedUnderAnyOwner(ctx context.Context, p *podReview, cached, live lineage.Getter) error {
	namespace := p.request.Namespace
	policies, err := r.policies.Current(ctx, namespace)
	if err != nil {
		return err
	}
	if settings, _ := policies.Namespace(namespace); p.ownerMayNameClass() && (settings.Inject || settings.DefaultClass != "") {
		return errOwnerMatters
	}
	admitted := map[string]bool{} // by set of classes, which many releases share
	check := func(walk func(lineage.Getter) lineage.Outcome) error {
		candidate, err := p.assuming(walk(cached))
		if err != nil {
			return err
		}
		key := fmt.Sprint(candidate.classes, candidate.former, candidate.awaited(), len(branches(candidate.outcome)) > 0)
		if admitted[key] || candidate.admittedBy(policies) {
			admitted[key] = true
			return nil
		}
		if live == nil {
			return errOwnerMatters
		}
		if candidate, err = p.assuming(walk(live)); err != nil {
			return err
		}
		fresh, err := r.policies.Live(ctx, namespace, candidate.neededClasses())
		if err != nil {
			return err
		}
		if r.useNodes(ctx, candidate, true); !candidate.admittedBy(fresh) {
			return errOwnerMatters
		}
		return nil
	}

	if err := check(func(lineage.Getter) lineage.Outcome { return lineage.Unmanaged{} }); err != nil {
		return err // the fence alone keeps the Pod out
	}
	// A release whose own owner is unresolved may inherit the class of any release that deploys
	// into its namespace, so the namespaces on such a chain are searched too.
	namespaces := chainNamespaces([]string{namespace}, p.chain())
	for i := 0; i < len(namespaces); i++ {
		releases, err := r.possibleOwners(ctx, namespaces[i], p.chain(), policies)
		if err != nil {
			return err
		}
		for _, release := range releases {
			err := check(func(get lineage.Getter) lineage.Outcome {
				walked := &podReview{outcome: lineage.Trace(ctx, podOfRelease(namespaces[i], release).Subject(), get)}
				if walked.unresolved() {
					namespaces = chainNamespaces(namespaces, walked.chain())
				}
				return walked.outcome
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// possibleOwners returns the releases that deploy into a namespace and may have a class. Only
// their names are reliable. Releases that the chain passes or names by a Flux label are included,
// because they may be too new for the cache.
func (r *Reviewer) possibleOwners(ctx context.Context, namespace string, chain []lineage.Hop, policies *policy.Snapshot) ([]*lineage.Object, error) {
	releases, err := r.options.Deployers.Deploying(ctx, namespace)
	if err != nil {
		return nil, &policy.Unread{What: "the HelmReleases", Reason: err}
	}
	releases = slices.DeleteFunc(slices.Clone(releases), func(release *lineage.Object) bool { return !mayHaveClass(release) })
	recordDeployers(ctx, namespace, releases)
	releases = slices.DeleteFunc(releases, func(release *lineage.Object) bool { return ofAnotherTenant(release, namespace, policies) })
	for _, hop := range chain {
		if hop.Object == nil || hop.Object.Namespace != namespace {
			continue
		}
		if hop.Object.Release != nil {
			releases = append(releases, hop.Object)
		}
		if name, ok := lineage.FluxRelease(hop.Object); ok {
			releases = append(releases, &lineage.Object{Namespace: name.Namespace, Name: name.Name})
		}
	}
	return releases, nil
}

// mayHaveClass reports whether a release names a class or could inherit one.
func mayHaveClass(release *lineage.Object) bool {
	if release == nil || release.Release == nil {
		return false // only a damaged recording has such an entry
	}
	derived := policy.OfRelease(release)
	_, labelled := lineage.FluxRelease(release)
	return derived.Class != "" || derived.Awaited() || len(release.Release.TakesFrom) > 0 || labelled || len(release.Owners) > 0
}

// chainNamespaces appends the namespaces of the objects on a chain that are not listed yet.
func chainNamespaces(namespaces []string, chain []lineage.Hop) []string {
	for _, hop := range chain {
		if hop.Object != nil && hop.Object.Namespace != "" && !slices.Contains(namespaces, hop.Object.Namespace) {
			namespaces = append(namespaces, hop.Object.Namespace)
		}
	}
	return namespaces
}

// assuming returns the review of the same Pod in deny mode, as if its owner walk had this outcome.
// An unresolved outcome counts up to the last release that it reached.
func (p *podReview) assuming(outcome lineage.Outcome) (*podReview, error) {
	request := *p.request
	request.Mode = policy.Deny
	candidate := &podReview{request: &request, options: p.options, outcome: outcome, assumed: true, verdictOnly: true, node: p.node, record: p.record}
	if candidate.unresolved() {
		reached := lineage.Resolved{Chain: candidate.chain()}
		releases := reached.Releases()
		if len(releases) == 0 {
			reason := errors.New("the release could not be read")
			if unknown, ok := outcome.(lineage.Unknown); ok {
				reason = unknown.Err
			}
			return nil, &policy.Unread{What: "the HelmReleases", Reason: reason}
		}
		reached.Release = releases[len(releases)-1]
		candidate.outcome = reached
	}
	candidate.readRequestedClasses()
	return candidate, nil
}

func (p *podReview) admittedBy(policies *policy.Snapshot) bool {
	v := p.evaluate(policies)
	return v.Admits()
}
