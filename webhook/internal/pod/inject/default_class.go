package inject

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/lookup"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// This file decides whether a Pod requires its optional default, or only prefers it. An optional default is a default
// class of the cluster or of a Tenant that validation does not require. The rule reads no nodes and no volumes, so
// the server, the CLI and replay agree.

// outcome is what the allow-list and the reservations mean for a Pod, from the best to the worst. A lower
// value is better.
type outcome int

const (
	admitted outcome = iota
	reported         // admitted with a warning or an audit annotation
	denied
	impossible // the selection cannot be injected
)

// chooseDefault returns what to inject into a Pod that has an optional default, and no earlier injection. There are
// four choices: to require the default, to prefer it, to prefer it and exclude reserved nodes, or to leave it out.
//
// For example, take the cluster default "general". A Pod without constraints requires it. A Pod with a volume only
// prefers it, because the volume may be bound to a node outside the class. If that Pod's namespace allows only
// "general", a preference would get it denied, so it requires the class after all.
func chooseDefault(d *gather.Description) selection {
	class := d.Optional.Class
	required := selection{classes: []*affinityclass.Class{class}}
	preferred := selection{preferred: class}
	isClusterDefault := d.Tenancy.DefaultByCluster

	// 1. Require the default if the Pod already selects its nodes. Also require the cluster's default of a Pod that
	// has no constraints, or that may belong to a release with the same class.
	alreadySatisfies := len(d.Compiled) > 0 // Compiled lists an optional default only in that case
	safeToRequire := alreadySatisfies
	if !safeToRequire && isClusterDefault {
		safeToRequire = !hasNodeConstraints(d) || releaseMayHave(d, class.Name())
	}
	if safeToRequire {
		if _, err := d.Additions(required.classes); err == nil {
			return required
		}
	}

	// 2. Any other Pod prefers it, unless that would violate an allow-list or a reservation.
	ifPreferred := predict(d, preferred)
	if ifPreferred == admitted {
		return preferred
	}

	// 3. Find the best choice that requires nothing, called loose. The default's own tolerations may be what reaches
	// reserved nodes, and the Pod then does better without the default.
	ifNothing := predict(d, selection{})
	loose, ifLoose := preferred, ifPreferred
	if ifNothing < ifPreferred {
		loose, ifLoose = selection{}, ifNothing
	}

	// 4. Decide whether requiring the default is better.
	ifRequired := predict(d, required)
	var needsRequirement bool
	if isClusterDefault {
		// The requirement must beat the preference. It wins a tie with leaving the default out, because the Pod may
		// need the default's tolerations.
		needsRequirement = ifRequired < ifPreferred && ifRequired <= ifNothing
	} else {
		// A release may have run for a long time without its Tenant's default, so only a denial justifies moving it.
		needsRequirement = ifLoose == denied && ifRequired < denied
	}
	if !needsRequirement {
		return loose
	}

	// 5. A preference that also excludes the reserved nodes leaves the Pod more nodes than the requirement, so use it
	// if both are admitted. That can happen only where the reservation is not enforced. Where it is enforced, the
	// preference of step 2 already included the exclusions.
	excluding := selection{preferred: class, alwaysExcludes: true}
	if ifRequired == admitted && predict(d, excluding) == admitted {
		return excluding
	}
	return required
}

// hasNodeConstraints reports whether anything but free CPU and memory may limit the nodes of a Pod. A selector
// for Linux does not count.
func hasNodeConstraints(d *gather.Description) bool {
	spec := &d.Pod.Spec
	for key, value := range spec.NodeSelector {
		if key != corev1.LabelOSStable || value != string(corev1.Linux) {
			return true
		}
	}

	hasNodeAffinity := decoded.Required(&d.Pod) != nil
	hasClaims := len(spec.Claims)+len(spec.ResourceClaims) > 0
	// An operator's resource does not show the volumes of its Pods, and most have some.
	mayHaveClaims := d.Template != nil && d.Template.Fields != nil
	// Scheduling gates count as a constraint in constraintTie, but a stored Pod may have lost its gates. A record with
	// preferences and no class shows that the Pod only preferred its default, so assume that it had a constraint.
	hadConstraint := d.Kind == gather.StoredPod && d.Record != nil && len(d.Record.Classes) == 0 && len(d.Record.Preferred) > 0
	// constraintTie returns the field that may tie the Pod to a topology domain, or "".
	if hasNodeAffinity || hasClaims || mayHaveClaims || hadConstraint || constraintTie(d) != "" {
		return true
	}

	return d.Devices != nil && len(d.Devices()) > 0
}

// releaseMayHave reports whether a Pod with an unresolved owner may belong to a release with the class.
// Validation then requires that class.
func releaseMayHave(d *gather.Description, class string) bool {
	if d.Lookups.Deployers == nil { // it is set only if an owner is missing or unreadable
		return false
	}
	releases, _ := d.Lookups.Deployers() // after an error, the Pod is not injected at all
	for _, release := range releases {
		if policy.OfRelease(release).Class == class && !lookup.OfAnotherTenant(release, d.Namespace, d.Policy) {
			return true
		}
	}
	return false
}

// predict returns the outcome for the Pod with a selection injected.
func predict(d *gather.Description, s selection) outcome {
	added, err := s.additions(d, nil)
	if err != nil {
		return impossible
	}
	pod := d.Pod
	decoded.Edit(&pod, added.Apply)

	leavesFence := false
	if d.Tenancy.Restricted {
		constraints := affinityclass.Ask(pod.Spec.Constraints)
		_, leavesFence = constraints.Leaves(&d.Tenancy.Fence)
	}
	reachesReserved := len(decide.ReachedReservations(d.WithPod(pod, nil), pod.Spec.Tolerations)) > 0

	switch {
	case leavesFence && lookup.Enforces(d.Mode):
		return denied
	case reachesReserved && d.EnforcesReservations():
		return denied
	case leavesFence, reachesReserved:
		return reported
	}
	return admitted
}
