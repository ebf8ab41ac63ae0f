package review

import (
	"fmt"

	"github.com/cozystack/affinityclass/webhook/internal/pod/advise"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// This file decides on a Pod whose owner is missing or unreadable. Its class is then not known, so the Pod is
// evaluated under every owner that it could have.

// confirmation says what happens if cached data shows that the Pod would be denied under some owner.
type confirmation int

const (
	cachedOnly  confirmation = iota
	confirmLive              // read that owner and the policy again, if the mode is deny
)

// decideUnresolved returns the decision of o, revised if the Pod's owner is unresolved. The caller got o by calling
// evaluate. The decision is unchanged if there is no Deployers lookup, which lists the releases that could own the Pod.
func decideUnresolved(reads *gather.Reads, o *advise.Outcome, evaluate evaluator, confirm confirmation) decide.Decision {
	if !o.Pod.Owners.Unresolved || o.Pod.Lookups.Deployers == nil {
		return o.Decision
	}

	// If evaluate is afterInjection, o.Pod already has the simulated injection, and must not be injected again. The
	// exception is a nil Policy: the policy could not be read, so nothing has been injected yet.
	if o.Pod.Policy != nil {
		evaluate = asSubmitted
	}
	if !o.Pod.Mode.Enforces() {
		confirm = cachedOnly
	}

	admitted, err := admittedUnderAllOwners(reads, o.Pod, evaluate, confirm)
	return decide.UnresolvedOwner(o.Pod, o.Decision, admitted, err)
}

// admittedUnderAllOwners reports whether deny mode would admit the Pod as a Pod of no release, and as a Pod of
// each release that could be above it.
func admittedUnderAllOwners(reads *gather.Reads, d *gather.Description, evaluate evaluator, confirm confirmation) (bool, error) {
	search, err := reads.SearchOwners(d)
	if err != nil || decide.MustWaitForOwner(d, search.Policy) {
		return false, err
	}

	admitted := map[string]bool{} // by set of classes, which many releases share
	for owner, err := range search.All() {
		if err != nil {
			return false, err
		}
		cached, err := search.Cached(owner)
		if err != nil {
			return false, err
		}

		// Owners with the same key get the same verdict, so only the first of them is evaluated.
		key := fmt.Sprint(cached.Classes.Names, cached.Classes.Former, cached.Classes.Awaited, len(cached.Owners.Branches) > 0)
		if admitted[key] || evaluate(cached.WithPolicy(search.Policy)).Decision.Admits() {
			admitted[key] = true
			continue
		}

		// The cache shows that this owner would get the Pod denied. The cache may be stale, so confirmLive reads again.
		if confirm == cachedOnly {
			return false, nil
		}
		live, err := search.Live(owner)
		if err != nil || !evaluate(live).Decision.Admits() {
			return false, err
		}
	}
	return true, nil
}
