package walk

import "github.com/cozystack/affinityclass/lineage"

// Branches returns the chain to each release that an owner walk reached.
func Branches(outcome lineage.Outcome) []lineage.Resolved {
	switch outcome := outcome.(type) {
	case lineage.Resolved:
		return []lineage.Resolved{outcome}
	case lineage.Ambiguous:
		return outcome.Branches
	default:
		return nil
	}
}

// Unresolved reports whether an owner walk ended at an unreadable or missing owner.
func Unresolved(outcome lineage.Outcome) bool {
	switch outcome.(type) {
	case lineage.Unknown, lineage.Broken:
		return true
	}
	return false
}
