package lineage

import (
	"cmp"
	"slices"
)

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
	return 0
}

// isUnmanaged reports whether the outcome is Unmanaged or nil (no reference was followed).
func isUnmanaged(outcome Outcome) bool { return precedence(outcome) <= 1 }

// mergeOutcomes returns the outcome with the higher precedence, or a on a tie. If both reached
// a release, it combines them; different releases make the result Ambiguous.
func mergeOutcomes(a, b Outcome) Outcome {
	switch {
	case precedence(a) < precedence(b):
		return b
	case precedence(a) > precedence(b) || precedence(a) != precedence(Resolved{}):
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

func resolvedBranches(outcome Outcome) []Resolved {
	if ambiguous, ok := outcome.(Ambiguous); ok {
		return slices.Clone(ambiguous.Branches)
	}
	return []Resolved{outcome.(Resolved)}
}

func sameRelease(a, b Resolved) bool {
	return a.Release.Namespace == b.Release.Namespace && a.Release.Name == b.Release.Name
}
