package diagnose

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// CheckUnmountedClaims checks the claims of a workload that no Pod uses now, such as those that a StatefulSet keeps
// after a scale-down. Call CheckPod for all Pods first, because it records which claims are in use.
func CheckUnmountedClaims(d *Diagnosis, it *admit.Item) {
	limit := d.LimitOf(it)
	if !limit.HasClasses() || yieldsToVolumes(it) {
		return
	}

	retained, err := d.Lookups.RetainedClaims(it.TemplateOf)
	// A workload that has Pods is checked through them, so a snapshot need not include its claims, and an error is
	// not reported. The exception is an adoption in which the user lacks the RBAC permissions to list the claims.
	hasPods := d.withPods[admit.TopKey(it.Review.Verdict)] || d.withPods[it.TemplateOf.Key()]
	isForbiddenInAdoption := d.Cluster.Adoption && apierrors.IsForbidden(err)
	if !hasPods || isForbiddenInAdoption {
		noteUnreadVolumes(d, it, err)
	}

	claims := slices.DeleteFunc(slices.Concat(it.Claims, retained), func(claim string) bool {
		return d.mounted[types.NamespacedName{Namespace: it.Object.Namespace, Name: claim}]
	})
	slices.Sort(claims)
	checkVolumes(d, it, limit, slices.Compact(claims))
}

// yieldsToVolumes reports whether the class of a Pod or template is a default that no Pod gets if its volume is elsewhere.
func yieldsToVolumes(it *admit.Item) bool {
	injection := it.Current().NextInjection()
	return injection != nil && injection.YieldsToVolumes
}

// noteUnreadForInjection notes a gap if the next Pod may get more of its class than predicted, because its volumes were
// not read.
func noteUnreadForInjection(d *Diagnosis, it *admit.Item) {
	if injection := it.NextInjection(); it.Governed && injection != nil && injection.VolumesErr != nil {
		d.addGap(CheckVolumes, injection.VolumesErr)
	}
}

// checkVolumes finds the claims whose bound volumes cannot be reached from the allowed nodes. Besides adding
// findings, it records the first such volume in d.Stranded, and a failed read in d.UnreadVolumes.
func checkVolumes(d *Diagnosis, it *admit.Item, limit nodelimit.Limit, claims []string) {
	// If an autoscaler may add a node that reaches the volumes of the new Pod, those volumes are not a fault.
	var reachable []string
	failure := d.Restarts.Of(it).Failure // set if the simulated restart fails
	awaitsNewNode := failure != nil && d.growth[it].Expected
	if len(claims) > 0 && awaitsNewNode && termsOfVolumes(d, failure.Pod) != nil {
		reachable = inventory.ClaimsOf(&failure.Pod.Spec)
	}

	var unread error // the last read that failed; the other claims are still checked
	for _, claim := range claims {
		bound, err := d.Lookups.BoundVolume(it.Object.Namespace, claim)
		if err != nil {
			unread = err
		}
		if bound == nil || slices.Contains(reachable, claim) {
			continue
		}

		conflict, found := limit.Conflict(claim, bound, d.Cluster.Nodes())
		if found {
			d.add(volumeFact(d, it, limit, &conflict))
			d.Stranded[it.Object] = cmp.Or(d.Stranded[it.Object], &conflict)
		} else if missing := d.Cluster.UnreadNodes(); missing != nil && volume.IsPinned(bound) {
			unread = missing // only a node shows which class a hostname belongs to
		}
	}
	noteUnreadVolumes(d, it, unread)
}

// checkUnboundClaims finds a Pod that waits for a volume. While a volume is provisioned, the scheduler neither
// assigns the Pod to a node nor marks it as unschedulable. The simulation assumes that provisioning succeeds.
func checkUnboundClaims(d *Diagnosis, it *admit.Item) {
	awaitsNode := !it.IsScheduled() && !it.Gated && !it.IsUnschedulable()
	if !awaitsNode || d.Restarts.Of(it).Phase != restart.Running {
		return
	}

	for _, claim := range it.Claims {
		bound, err := d.Lookups.BoundVolume(it.Object.Namespace, claim)
		isKnownToBeUnbound := bound == nil && err == nil
		if isKnownToBeUnbound {
			d.add(Fact{Kind: AwaitsVolume, Item: it, Claim: claim})
			return
		}
	}
}

// hasPinnedVolume reports whether a Pod has a bound volume that only some nodes can reach.
func hasPinnedVolume(d *Diagnosis, pod *corev1.Pod) bool {
	return slices.ContainsFunc(inventory.ClaimsOf(&pod.Spec), func(claim string) bool {
		bound, _ := d.Lookups.BoundVolume(pod.Namespace, claim) // checkVolumes reports the error
		return bound != nil && volume.IsPinned(bound)
	})
}

func volumeFact(d *Diagnosis, it *admit.Item, limit nodelimit.Limit, conflict *volume.Conflict) Fact {
	return Fact{
		Kind:    VolumeUnreachable,
		Item:    it,
		Limit:   limit,
		Volume:  conflict,
		Cause:   restart.NewCause(restart.CauseVolume, limit),
		Restart: d.Restarts.Of(it),
		Remedy:  d.remedies[it],
		Growth:  d.growth[it],
	}
}

func noteUnreadVolumes(d *Diagnosis, it *admit.Item, err error) {
	if err != nil {
		d.UnreadVolumes[it.Object] = err
		d.addGap(CheckVolumes, err)
	}
}

// staysOutside reports whether a new Pod is admitted without the constraints of its class, and finds a node. That is
// so in audit and warn mode without injection. A volume outside the class then stops nothing.
func staysOutside(it *admit.Item, result restart.Prediction) bool {
	return isTolerated(it.Current()) && result.Phase == restart.Running
}
