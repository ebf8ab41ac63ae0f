package regression

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// findStrandedClaims compares two results of Scan.UnmountedClaims. A lost claim is only a warning, because nothing shows
// that it is still needed, or that its next Pod gets the default class.
func findStrandedClaims(couldMount, canMount map[inventory.Object]bool) (found []Finding) {
	for claim, isReachable := range canMount {
		if isReachable || !couldMount[claim] {
			continue
		}
		found = append(found, newWarning(claim, diagnose.ReasonVolumeOutsideClass, "", advise.Advice{
			Problem: conclusion.Name(claim) + " is not mounted now, and a new Pod that names no class would have no node that can mount it",
			Fixes: []fix.Fix{{Kind: fix.Correct, Actor: fix.User,
				Text: "keep a node for it in the default class, or have its Pods name a class that has one", Wording: fix.Wording{Condition: "if the data is still needed"}}},
		}))
	}

	slices.SortFunc(found, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(a.Object.Namespace, b.Object.Namespace), cmp.Compare(a.Object.Name, b.Object.Name))
	})
	return found
}

// ClaimCaveats says why unmounted claims were not checked, if so. That does not make the result unknown, because the
// check could only warn.
func (w *Watcher) ClaimCaveats() []string {
	if w.after.unreadClaims == nil {
		return nil
	}
	return []string{"not all unmounted claims were checked: " + w.after.unreadClaims.Error()}
}
