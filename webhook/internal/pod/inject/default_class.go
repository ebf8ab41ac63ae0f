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

// This file decides whether a Pod requires its optional default, or only prefers it. The rule reads no nodes and
// no volumes, so the server, the CLI and replay agree.

// chooseDefault returns what to inject into a Pod that has an optional default, and no earlier injection.
func chooseDefault(d *gather.Description) selection {
	class := d.Optional.Class
	required := selection{classes: []*affinityclass.Class{class}}
	preferred := selection{preferred: class}

	// A Pod that asks nothing of nodes gets the cluster's default. So does a Pod that selects those nodes itself, or
	// that may belong to a release with the same class.
	isOfCluster := d.Tenancy.DefaultByCluster
	isInside := len(d.Compiled) > 0
	if isInside || isOfCluster && (!asksOfNodes(d) || releaseMayHave(d, class.Name())) {
		if _, err := d.Additions(required.classes); err == nil {
			return required
		}
	}

	// Any other Pod prefers it, unless that would violate an allow-list or a reservation.
	ifPreferred := predict(d, preferred)
	if ifPreferred == admitted {
		return preferred
	}

	// The default's own tolerations may be what reaches reserved nodes. The Pod then does better without them.
	loose, ifLoose := preferred, ifPreferred
	if ifNothing := predict(d, selection{}); ifNothing < ifPreferred {
		loose, ifLoose = selection{}, ifNothing
	}

	// The cluster's default wins a tie, because the Pod may need its tolerations. A release may have run for a long
	// time without its Tenant's default, so only a denial justifies moving it.
	ifRequired := predict(d, required)
	needsRequirement := ifRequired < ifPreferred && ifRequired <= ifLoose
	if !isOfCluster {
		needsRequirement = ifLoose == denied && ifRequired < denied
	}
	if !needsRequirement {
		return loose
	}

	// Where the reservation only warns, an exclusion may do the same, and leave the Pod more nodes.
	excluding := selection{preferred: class, alwaysExcludes: true}
	if ifRequired == admitted && predict(d, excluding) == admitted {
		return excluding
	}
	return required
}

// asksOfNodes reports whether anything but free CPU and memory may limit the nodes of a Pod.
func asksOfNodes(d *gather.Description) bool {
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
	// A stored Pod no longer shows its scheduling gates. Its record then has preferences, but no class.
	preferredBefore := d.Kind == gather.StoredPod && d.Record != nil && len(d.Record.Classes) == 0 && len(d.Record.Preferred) > 0
	if hasNodeAffinity || hasClaims || mayHaveClaims || preferredBefore || constraintTie(d) != "" {
		return true
	}

	return d.Devices != nil && len(d.Devices()) > 0
}

// releaseMayHave reports whether a Pod with an unresolved owner may belong to a release with the class.
// Validation then requires that class.
func releaseMayHave(d *gather.Description, class string) bool {
	if d.Lookups.Deployers == nil {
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

// outcome is what the allow-list and the reservations mean for a Pod, from the best to the worst.
type outcome int

const (
	admitted outcome = iota
	reported
	denied
	impossible // the selection cannot be injected
)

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
	case leavesFence && lookup.Enforces(d.Mode), reachesReserved && d.EnforcesReservations():
		return denied
	case leavesFence, reachesReserved:
		return reported
	}
	return admitted
}
