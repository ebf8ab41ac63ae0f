package diagnose

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// This file finds the Pods that get no node because the nodes that they need are reserved. An exclusive class
// reserves its nodes, and injection adds an exclusion, which keeps the Pods of other namespaces off those nodes.

// neededReservation returns the exclusive class whose exclusion leaves the new Pod of a Pod or template no node, or nil.
// Its restart must have failed.
func neededReservation(d *Diagnosis, it *admit.Item) *affinityclass.Class {
	result := d.RestartOf(it)

	// Name the same class as the server's warning. Check the replacement too: a Pod is kept off because of a toleration,
	// and an old Pod may lack that toleration.
	facts := it.NextFacts()
	policies := d.Cluster.Policy()
	if keptOff := cmp.Or(facts.KeptOff, it.NextPodSource().NextFacts().KeptOff); keptOff != nil {
		class, _ := policies.Class(keptOff.Class) // only valid classes are excluded
		return class
	}

	// The simulation also considers capacity and other Pods. If it blames the policy for a Pod that has no class,
	// and that no other workload displaces, the exclusions are the cause.
	hasOtherCause := result.Failure.Blame != restart.BlamePolicy || result.Displaced || d.LimitOf(it).HasClasses()
	if hasOtherCause || facts.Injection == nil || len(facts.Injection.ExcludedClasses) == 0 {
		return nil
	}

	// Of several classes, name the one in which the Pod runs now, or else one in which it could run.
	if current := d.Cluster.ReservedFor(it.Subject); current != nil {
		return current
	}
	excluded := policies.ExistingClasses(facts.Injection.ExcludedClasses)
	suits := suitsPod(d, d.NextPod(admit.Replica{Source: it}, admit.WithoutPolicy))
	for _, class := range excluded {
		if slices.ContainsFunc(d.Cluster.Nodes(), func(node *corev1.Node) bool { return class.Has(node) && suits(node) }) {
			return class
		}
	}
	return excluded[0]
}

// ReservedDevice is a device that only reserved nodes have.
type ReservedDevice struct {
	Name, Class string
	MayName     bool // the Pod's namespace may name the class
}

// findReservedDevice returns a device that the Pod requests, and that only the reserved nodes of other classes have.
// It returns nil in the server, because tenants read the server's reports, which must not describe other pools.
func (s *remedySearch) findReservedDevice() *ReservedDevice {
	if !s.noNodeSuits || s.Cluster.InServer {
		return nil
	}

	reservers := s.Cluster.Policy().Exclusive()
	for _, device := range fixbuilder.DevicesOf(&s.uninjected.Spec) {
		var found *ReservedDevice
		for _, node := range s.Cluster.Nodes() {
			if node.Status.Allocatable.Name(corev1.ResourceName(device), "").IsZero() {
				continue
			}
			at := slices.IndexFunc(reservers, func(class *affinityclass.Class) bool { return class.Has(node) })
			if at < 0 || slices.Contains(s.classes, reservers[at]) {
				found = nil
				break
			}
			if found == nil || !found.MayName { // prefer the namespace's own pool
				found = &ReservedDevice{Name: device, Class: reservers[at].Name(), MayName: classref.MayName(s.nsPolicy, reservers[at])}
			}
		}
		if found != nil {
			return found
		}
	}
	return nil
}

// findForbiddenPool returns a class that the namespace may not use, if the Pod's own node constraints and devices rule
// out all nodes that it may use, but not those of that class. Like findReservedDevice, it returns nil in the server.
func (s *remedySearch) findForbiddenPool() *affinityclass.Class {
	if !s.noNodeSuits || s.Cluster.InServer || !s.item.Governed {
		return nil
	}

	matches := constraints.NewMatcher(s.uninjected)
	devices := fixbuilder.DevicesOf(&s.uninjected.Spec)
	wanted := slices.DeleteFunc(slices.Clone(s.Cluster.Nodes()), func(node *corev1.Node) bool {
		lacks := func(device string) bool {
			return node.Status.Allocatable.Name(corev1.ResourceName(device), "").IsZero()
		}
		return !matches(node) || slices.ContainsFunc(devices, lacks)
	})

	policies := s.Cluster.Policy()
	allowed := nodelimit.Limit{ByNamespace: true, Classes: policies.ExistingClasses(s.nsPolicy.Allowed)}
	mayUse := func(node *corev1.Node) bool {
		reserves := func(class *affinityclass.Class) bool { return class.Has(node) && !s.nsPolicy.Grants(class.Name()) }
		return (!s.nsPolicy.Restricted || allowed.Has(node)) && !slices.ContainsFunc(policies.Exclusive(), reserves)
	}
	if slices.ContainsFunc(wanted, mayUse) {
		return nil
	}

	// A reservation comes first, because no other class opens its nodes.
	for _, class := range slices.Concat(policies.Exclusive(), policies.ExistingClasses(policies.Names())) {
		if classref.MayName(s.nsPolicy, class) || !slices.ContainsFunc(wanted, class.Has) {
			continue
		}
		if injection, err := affinityclass.Inject(s.uninjected, class); err == nil && s.opensNode(injection) {
			return class
		}
	}
	return nil
}
