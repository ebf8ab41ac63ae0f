package gather

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// This file makes the reads for a denied Pod whose policy may have changed after its mutation. review/pod_retry.go
// has the design.

// PolicyJustChanged reports whether the policy that the review last read live differs, for its namespace, from the
// cached policy or from one that the cache has recently replaced. It is false if the review has read no policy live.
func (r *Reads) PolicyJustChanged(d *Description) bool {
	if r.from.ReplacedPolicies == nil || r.livePolicy == nil {
		return false
	}

	// The cached policy counts because the watch may not have delivered the change yet.
	earlier := append([]*policy.Snapshot{d.Caches.Policy}, r.from.ReplacedPolicies()...)
	return slices.ContainsFunc(earlier, func(p *policy.Snapshot) bool { return r.livePolicy.ChangedSince(p, r.namespace) })
}

// LiveState returns a live policy and a reader of live owners that suffice to mutate and validate the Pod.
func (r *Reads) LiveState(d *Description) (*policy.Snapshot, lineage.Getter, error) {
	live := r.describe(d.Request, r.liveOwners()) // the description for reserved nodes has no classes
	classes := neededClasses(live)
	if live.Owners.Unresolved { // the Pod may belong to a release of any class
		classes = append(classes, d.Caches.Policy.Names()...)
	}

	policies, err := r.readLivePolicy(classes)
	return policies, r.liveOwners(), err
}
