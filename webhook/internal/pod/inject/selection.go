package inject

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// selection is what is injected into a Pod that is not pinned.
type selection struct {
	classes   []*affinityclass.Class // the Pod requires their nodes
	preferred *affinityclass.Class   // a default whose nodes the Pod only prefers, or nil
	// alwaysExcludes keeps the Pod off reserved nodes even if the reservation is not enforced.
	alwaysExcludes bool
}

// additions returns what the selection adds to a Pod that has no earlier injection. peers may be nil.
//
// A Pod that would be denied for a wildcard toleration is also kept off the reserved nodes. That is so even if
// the Pod contradicts its classes, so additions can return both an Injection and an error.
func (s selection) additions(d *gather.Description, peers map[string]string) (*affinityclass.Injection, error) {
	requiredCount := len(s.classes)
	injected := slices.Clip(s.classes)
	if s.preferred != nil {
		injected = append(injected, s.preferred.AsPreference())
	}
	added, err := additionsWithPeers(d, injected, peers)
	if err != nil {
		// The classes cannot be injected, and added is nil. Go on without them, so that added gets at most the exclusions.
		injected = nil
		requiredCount = 0
	}

	// Where the reservation only warns, the Pod may be running on reserved nodes, and is normally left there.
	wantsExclusion := d.EnforcesReservations() || s.alwaysExcludes
	// An exclusion in the template of a DaemonSet would delete its Pods on those nodes. A RuntimeClass that was not
	// read may ask for those nodes, by tolerating their taint by its key.
	exclusionIsSafe := !d.IsDaemonSetTemplate() && !d.RuntimeClass.Unread
	if d.Injects && wantsExclusion && exclusionIsSafe {
		added = withExclusions(d, added, injected, peers)
	}

	if added != nil {
		// Preferences and exclusions are injected as classes too, after the required ones. Drop their names,
		// because the Pod does not satisfy those classes.
		added.Classes = added.Classes[:requiredCount]
		// After an error the preference is missing from added, but chooseDefault never picks a preference that fails.
		if s.preferred != nil {
			added.PreferredClass = s.preferred.Name()
		}
	}
	return added, err
}

// withExclusions extends what the injected classes add, so that the Pod avoids the reserved nodes which it
// tolerates only through a wildcard or an optional default. If the Pod selects such nodes, or would get too many
// terms, it returns added unchanged, and validation denies the Pod.
func withExclusions(d *gather.Description, added *affinityclass.Injection, injected []*affinityclass.Class, peers map[string]string) *affinityclass.Injection {
	if len(d.Reserved) == 0 {
		return added
	}

	injectedPod := d.Pod // a copy; d.Pod stays as its author wrote it
	decoded.Edit(&injectedPod, added.Apply)

	// A toleration that names the key of a reserved taint shows that the author wants those nodes, so they are not
	// excluded. A wildcard shows no such intent, and nor do the tolerations that an optional default adds.
	requested := injectedPod.Spec.Tolerations
	if d.Optional != nil {
		requested = d.Pod.Spec.Tolerations // without those of the default
	}
	byKey := slices.DeleteFunc(slices.Clone(requested), func(t corev1.Toleration) bool { return t.Key == "" })

	constraints := affinityclass.Ask(injectedPod.Spec.Constraints)
	all := slices.Clip(injected)
	var excluded []string
	for _, class := range d.Reserved {
		_, reachesNodes := constraints.Intrudes(class, injectedPod.Spec.Tolerations)
		if !reachesNodes {
			continue
		}

		_, asksForNodes := constraints.Intrudes(class, byKey)
		exclusions := class.Exclusions()
		if asksForNodes || exclusions == nil {
			return added // the Pod is denied anyway
		}
		all = append(all, exclusions...)
		excluded = append(excluded, class.Name())
	}
	if len(excluded) == 0 {
		return added
	}

	extended, _ := additionsWithPeers(d, all, peers) // nil on error
	if extended == nil {
		return added
	}
	extended.ExcludedClasses = excluded
	return extended
}
