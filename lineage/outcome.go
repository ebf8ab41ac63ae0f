package lineage

import (
	"cmp"
	"slices"
)

// This file defines the possible results of following an object's owners up to a HelmRelease.

// Outcome is the result of Trace: Resolved, Unmanaged, Ambiguous, Broken or Unknown.
// A failed read is never Unmanaged.
type Outcome interface{ outcome() }

// Via is the kind of link through which a hop was reached.
type Via string

// The links that Trace follows.
const (
	ViaStart      Via = ""           // the object the walk began at
	ViaController Via = "controller" // its controller reference
	ViaOwner      Via = "owner"      // another owner reference
	ViaFluxLabel  Via = "flux-label" // helm.toolkit.fluxcd.io/name and /namespace

	ViaApplicationLabels Via = "application-labels" // apps.cozystack.io/application.*
)

// Hop is one step of a walk. Object is nil when the hop could not be read.
type Hop struct {
	Ref    Ref
	Via    Via
	Object *Object
	// Bypassed is set only on a hop that was reached through labels. The labelled object may also have
	// owners, which then lead to no release. Bypassed is the topmost of those owners, or nil if there are none.
	Bypassed *Object
	// BypassedChain is set together with Bypassed. It has the hops from the labelled object up to Bypassed. The
	// pointer keeps Hop comparable.
	BypassedChain *[]Hop
}

// Resolved means that exactly one release was reached. Chain lists every hop from the starting
// object upwards; its last hop is Release.
type Resolved struct {
	Release *Object
	Chain   []Hop
}

// Unmanaged means that the chain ends at Top, an object with no owners and no valid Flux label.
type Unmanaged struct {
	Top   *Object
	Chain []Hop
	Why   Why
}

// Why is the reason that an object is unmanaged.
type Why string

// A label that names a missing release and a label that names a release for another namespace
// share one reason. Separate reasons would reveal what exists in other namespaces.
const (
	WhyNoOwner   Why = "no owner and no Flux label"
	WhyFluxLabel Why = "the Flux label names no release that deploys here"
)

// Ambiguous means that several releases were reached. It has one branch for each release, sorted
// by namespace and name.
type Ambiguous struct {
	Branches []Resolved
}

// Broken means that an owner is missing or has a different UID, that the references form a
// cycle, or that the chain exceeds a limit.
type Broken struct {
	Hop   Hop
	Chain []Hop
	Why   BrokenWhy
}

// BrokenWhy is the reason that a chain is broken. A missing owner and a UID mismatch share one value.
type BrokenWhy string

// The reasons for a broken chain.
const (
	BrokenDangling BrokenWhy = "an owner reference leads to no such object"
	BrokenCycle    BrokenWhy = "the owner references form a cycle"
	BrokenBound    BrokenWhy = "the chain of owners is over the bound of 16 hops, 32 reads or 8 owners that do not control"
)

// Unknown means that a hop could not be read. Lasting is true if retrying will not help and an
// admin has to act: the read is forbidden, or the kind is not served.
type Unknown struct {
	Hop     Hop
	Chain   []Hop
	Lasting bool
	Err     error
}

func (Resolved) outcome()  {}
func (Unmanaged) outcome() {}
func (Ambiguous) outcome() {}
func (Broken) outcome()    {}
func (Unknown) outcome()   {}

// precedence orders the outcomes of an object's owner references. The least certain outcome
// wins, because resolving doubt in the Pod's favor would let it bypass its class.
func precedence(outcome Outcome) int {
	switch outcome.(type) {
	case Unmanaged:
		return 1
	case Resolved, Ambiguous:
		return 2
	case Broken:
		return 3
	case Unknown:
		return 4
	}
	return 0 // nil: no reference was followed
}

// isUnmanaged reports whether the outcome is Unmanaged or nil (no reference was followed).
func isUnmanaged(outcome Outcome) bool {
	_, unmanaged := outcome.(Unmanaged)
	return unmanaged || outcome == nil
}

// mergeOutcomes returns the outcome with the higher precedence, or a on a tie. If both reached
// a release, it combines them; different releases make the result Ambiguous.
func mergeOutcomes(a, b Outcome) Outcome {
	if precedence(a) < precedence(b) {
		return b
	}
	bothReachedRelease := precedence(a) == precedence(Resolved{}) && precedence(b) == precedence(Resolved{})
	if !bothReachedRelease {
		return a
	}

	joined := resolvedBranches(a)
	for _, branch := range resolvedBranches(b) {
		if !slices.ContainsFunc(joined, func(known Resolved) bool { return sameRelease(known, branch) }) {
			joined = append(joined, branch)
		}
	}
	if len(joined) == 1 {
		return joined[0]
	}

	slices.SortFunc(joined, func(x, y Resolved) int {
		return cmp.Or(cmp.Compare(x.Release.Namespace, y.Release.Namespace), cmp.Compare(x.Release.Name, y.Release.Name))
	})
	return Ambiguous{Branches: joined}
}

// resolvedBranches returns the branches of an outcome, which must be Resolved or Ambiguous.
func resolvedBranches(outcome Outcome) []Resolved {
	if ambiguous, ok := outcome.(Ambiguous); ok {
		return slices.Clone(ambiguous.Branches)
	}
	return []Resolved{outcome.(Resolved)}
}

func sameRelease(a, b Resolved) bool {
	return a.Release.Namespace == b.Release.Namespace && a.Release.Name == b.Release.Name
}

// Chain returns the hops of an owner walk, or of its first branch.
func Chain(outcome Outcome) []Hop {
	switch o := outcome.(type) {
	case Resolved:
		return o.Chain
	case Unmanaged:
		return o.Chain
	case Broken:
		return o.Chain
	case Unknown:
		return o.Chain
	case Ambiguous:
		return o.Branches[0].Chain
	}
	return nil
}

// Branches returns the chain to each release that an owner walk reached.
func Branches(outcome Outcome) []Resolved {
	switch outcome := outcome.(type) {
	case Resolved:
		return []Resolved{outcome}
	case Ambiguous:
		return outcome.Branches
	default:
		return nil
	}
}

// Unresolved reports whether an owner walk ended at an unreadable or missing owner.
func Unresolved(outcome Outcome) bool {
	switch outcome.(type) {
	case Unknown, Broken:
		return true
	}
	return false
}
