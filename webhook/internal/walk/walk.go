// Package walk reads the outcome of an owner walk.
package walk

import "github.com/cozystack/affinityclass/lineage"

// Chain returns the hops of an owner walk, or of its first branch.
func Chain(outcome lineage.Outcome) []lineage.Hop {
	switch o := outcome.(type) {
	case lineage.Resolved:
		return o.Chain
	case lineage.Unmanaged:
		return o.Chain
	case lineage.Broken:
		return o.Chain
	case lineage.Unknown:
		return o.Chain
	case lineage.Ambiguous:
		return o.Branches[0].Chain
	}
	return nil
}
