package gather

import (
	"errors"
	"iter"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/namedclass"
)

// This file lists the lineages that a Pod could have if its real owner is unreadable or missing.

// OwnerSearch describes a Pod with an unresolved owner under each release that it could belong to.
type OwnerSearch struct {
	// Policy is the cached policy.
	Policy *policy.Snapshot

	reads *Reads
	pod   *Description
	// namespaces are those whose releases could be above the Pod. A release whose own owner is unresolved
	// may inherit the class of any release that deploys into its namespace, so the list can grow.
	namespaces []string
}

// PossibleOwner is a release that could be above a Pod. The zero value stands for no release.
type PossibleOwner struct {
	namespace string          // into which it deploys
	release   *lineage.Object // only its name is reliable
}

// All first yields the zero PossibleOwner, and then each release that could give the Pod a class. It ends after an
// error. The caller must call Cached or Live on each owner before it asks for the next, because those calls can add
// namespaces to the search.
func (s *OwnerSearch) All() iter.Seq2[PossibleOwner, error] {
	return func(yield func(PossibleOwner, error) bool) {
		if !yield(PossibleOwner{}, nil) {
			return
		}

		for i := 0; i < len(s.namespaces); i++ { // the list can grow during the loop
			releases, err := s.releasesFor(s.namespaces[i])
			if err != nil {
				yield(PossibleOwner{}, err)
				return
			}
			for _, release := range releases {
				if !yield(PossibleOwner{s.namespaces[i], release}, nil) {
					return
				}
			}
		}
	}
}

// Cached describes the Pod as if it were in deny mode and belonged to owner. It reads owners from the cache, and does
// not add the policy to the result.
func (s *OwnerSearch) Cached(owner PossibleOwner) (*Description, error) {
	return s.assume(owner, s.pod.Owners.Choices, s.reads.cachedOwners())
}

// Live is like Cached, but reads the owners from the API server and adds the live policy.
func (s *OwnerSearch) Live(owner PossibleOwner) (*Description, error) {
	// The readable owners may name another class by now.
	readable := s.pod.Owners
	if len(readable.Workloads) > 0 {
		if live := s.reads.describe(s.pod.Request, s.reads.liveOwners()).Owners; live.AllReadableWereRead() {
			readable = live
		}
	}

	d, err := s.assume(owner, readable.Choices, s.reads.liveOwners())
	if err != nil {
		return nil, err
	}
	d = s.reads.withLivePolicy(d)
	return d, d.PolicyErr
}

// assume describes the Pod in deny mode as if it belonged to the possible owner. get reads that release and the owners
// above it. If those are unresolved too, assume adds their namespaces to s.namespaces, which extends the loop in All.
// choices are the class annotations of the Pod and its readable owners, which apply under every release.
func (s *OwnerSearch) assume(owner PossibleOwner, choices []namedclass.Choice, get lineage.Getter) (*Description, error) {
	// A walk from the real Pod ends at its unresolved owner. So start at an imaginary Pod whose Flux labels lead
	// straight to the release.
	imaginaryPod := PodOfRelease(owner.namespace, owner.release)
	var outcome lineage.Outcome = lineage.Unmanaged{}
	if owner.release != nil {
		outcome = lineage.Trace(s.reads.ctx, imaginaryPod.Subject(), get)
	}

	// If the release's own owner is unresolved, use the part of the chain that is known, and search above it later.
	if lineage.Unresolved(outcome) {
		s.namespaces = chainNamespaces(s.namespaces, lineage.Chain(outcome))
		reached, err := lastRelease(outcome)
		if err != nil {
			return nil, err
		}
		outcome = reached
	}

	req := *s.pod.Request
	req.Mode = policy.Deny
	d := &Description{
		Request: &req, Settings: s.pod.Settings, Record: s.pod.Record, PinnedNode: s.pod.PinnedNode,
		Owners: describeOwners(outcome, imaginaryPod), Lookups: Lookups{Node: s.pod.Lookups.Node},
	}
	d.Owners.Assumed = true
	d.Owners.Choices = choices
	d.Classes = requestedClasses(d)
	return d, nil
}

// lastRelease converts an unresolved walk to one that is resolved at the last release that it reached. It returns an
// error if the walk reached none.
func lastRelease(outcome lineage.Outcome) (lineage.Resolved, error) {
	reached := lineage.Resolved{Chain: lineage.Chain(outcome)}
	if releases := reached.Releases(); len(releases) > 0 {
		reached.Release = releases[len(releases)-1]
		return reached, nil
	}

	reason := errors.New("the release could not be read")
	if unknown, ok := outcome.(lineage.Unknown); ok {
		reason = unknown.Err
	}
	return reached, &policy.Unread{What: "the HelmReleases", Reason: reason}
}

// releasesFor returns the releases that deploy into a namespace and may have a class.
func (s *OwnerSearch) releasesFor(namespace string) ([]*lineage.Object, error) {
	releases, err := s.reads.from.Deployers.Deploying(s.reads.ctx, namespace)
	if err != nil {
		return nil, &policy.Unread{What: "the HelmReleases", Reason: err}
	}

	releases = slices.DeleteFunc(slices.Clone(releases), func(release *lineage.Object) bool { return !mayHaveClass(release) })
	if recorder := RecorderOf(s.reads.ctx); recorder != nil {
		recorder.Deployers(namespace, releases)
	}
	// Another tenant must not be able to block the namespace by naming it as the target of a release.
	releases = slices.DeleteFunc(releases, func(release *lineage.Object) bool { return s.Policy.IsOfAnotherTenant(release, namespace) })

	// Add the releases that are on the Pod's chain, or that a Flux label there names. They may be too new for the cache.
	for _, hop := range s.pod.Owners.Chain {
		if hop.Object == nil || hop.Object.Namespace != namespace {
			continue
		}
		isRelease := hop.Object.Release != nil
		if isRelease {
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
	// Awaited and TakesFrom concern a class that comes from an object in spec.valuesFrom.
	mayName := derived.Class != "" || derived.Awaited() || len(release.Release.TakesFrom) > 0
	mayInherit := labelled || len(release.Owners) > 0
	return mayName || mayInherit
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
