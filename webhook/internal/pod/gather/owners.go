package gather

import (
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/walk"
)

// Owners is the result of the walk from a Pod, or from the workload of a template, to its releases.
type Owners struct {
	// Outcome is nil if no walk was made, as with Settings.Class.
	Outcome lineage.Outcome
	// Chain holds the hops of the walk, or of its first branch.
	Chain []lineage.Hop
	// Branches has the chain to each release that the walk reached.
	Branches []lineage.Resolved
	// Workloads has one list for each branch: the owners between the Pod and its first release, such as a ReplicaSet
	// and then a Deployment. For a template, the list starts with the workload that has the template.
	Workloads [][]*lineage.Object
	// TopLevel holds the last owner of each list in Workloads, such as a Deployment or an operator's resource. Only
	// the annotations of these owners count, because old ReplicaSets keep stale copies. It is empty if Unresolved is set.
	TopLevel []*lineage.Object
	// Unresolved is set if the walk ended at an unreadable or missing owner.
	Unresolved bool
	// Assumed is set if this is only one possible lineage of a Pod whose real owner is unresolved.
	Assumed bool
}

// describeOwners reads the outcome of a walk. template is nil if the walk started at a Pod.
func describeOwners(outcome lineage.Outcome, template *decoded.Template) Owners {
	o := Owners{Outcome: outcome, Chain: walk.Chain(outcome), Branches: walk.Branches(outcome), Unresolved: walk.Unresolved(outcome)}
	add := func(workloads []*lineage.Object) {
		if len(workloads) == 0 {
			return
		}
		o.Workloads = append(o.Workloads, workloads)
		if !o.Unresolved {
			o.TopLevel = append(o.TopLevel, workloads[len(workloads)-1])
		}
	}

	startsAtWorkload := template != nil
	switch {
	case outcome == nil && startsAtWorkload: // no walk was made
		add([]*lineage.Object{template.Owner})
	case len(o.Branches) == 0: // the walk reached no release
		add(belowRelease(o.Chain, startsAtWorkload))
	default:
		for _, branch := range o.Branches {
			add(belowRelease(branch.Chain, startsAtWorkload))
		}
	}
	return o
}

// belowRelease returns the owners on a chain up to its first release. The first hop is where the walk started,
// so it is left out if it is the Pod.
func belowRelease(chain []lineage.Hop, startsAtWorkload bool) (owners []*lineage.Object) {
	for i, hop := range chain {
		// Bypassed is set if the walk reached this hop through labels, and skipped owners that lead to no release.
		// It is the topmost skipped owner, which still counts as an owner of the Pod.
		if hop.Bypassed != nil {
			owners = append(owners, hop.Bypassed)
		}
		if hop.Object == nil || hop.Object.GroupKind == lineage.HelmRelease {
			break
		}
		isPodItself := i == 0 && !startsAtWorkload
		if !isPodItself {
			owners = append(owners, hop.Object)
		}
	}
	return owners
}
