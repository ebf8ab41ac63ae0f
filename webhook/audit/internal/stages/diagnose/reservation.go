package diagnose

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/restart"
	"github.com/cozystack/affinityclass/webhook/internal/lookup"
)

// This file finds the Pods that get no node because injection keeps them off reserved nodes.

// neededReservation returns the exclusive class whose exclusion leaves the new Pod of a Pod or template no node, or nil.
// Its restart must have failed.
func neededReservation(d *Diagnosis, it *admit.Item) *affinityclass.Class {
	result := d.RestartOf(it)

	// Agree with the server's warning.
	facts := &it.Review.Next.Facts
	policies := d.Cluster.State.Policy()
	if facts.KeptOff != nil {
		class, _ := policies.Class(facts.KeptOff.Class) // only valid classes are excluded
		return class
	}

	// The simulation also considers capacity and other Pods. If it blames the policy for a Pod that has no class and
	// no rival, the exclusions are the cause.
	hasOtherCause := result.Failure.Blame != restart.BlamePolicy || result.Displaced || !d.LimitOf(it).IsEmpty()
	if hasOtherCause || facts.Injection == nil || len(facts.Injection.ExcludedClasses) == 0 {
		return nil
	}

	// Of several classes, name the one in which the Pod runs now, or else one in which it could run.
	if current := d.Cluster.ReservedFor(it.Subject); current != nil {
		return current
	}
	excluded := lookup.ExistingClasses(policies, facts.Injection.ExcludedClasses)
	suits := suitsPod(d, d.NextPod(admit.Replica{Of: it}, admit.WithoutPolicy))
	for _, class := range excluded {
		if slices.ContainsFunc(d.Cluster.Nodes(), func(node *corev1.Node) bool { return class.Has(node) && suits(node) }) {
			return class
		}
	}
	return excluded[0]
}
