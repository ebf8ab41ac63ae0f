package compare

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/nodelimit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/advise"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file compares the answers to the first question: where may a workload run?

// compareReach makes the change fail if it takes away the nodes that a workload needs, even if the workload had no
// room on them. If an edit of a class causes a failure, compareReach also puts the fix first that reverts it.
func (c *Change) compareReach(nodes []inventory.NodeChange) {
	was, is := c.Before.details(), c.After.details()
	keepsClass := c.Before.Class == c.After.Class

	// A workload that already waits for a new kind of node keeps its Reach when the class loses its last node.
	losesLastNode := keepsClass && was.reach == diagnose.DeclaredNodes && was.offer != nil && is.offer != nil && !was.offer.isEmpty && is.offer.isEmpty
	if (is.reach > was.reach || losesLastNode) && !c.stallsEitherWay() {
		c.Before.Pending = ""
		if is.reach == diagnose.DeclaredNodes && is.warning != nil && keepsClass {
			c.failIfEditTakesNodes(nodes)
		}
	}

	if keepsClass && was.offer != nil && is.offer != nil && c.Causes(diagnose.ResultPending) {
		pending := *c.After.details().pending
		if lost := describeLostOffer(was, is, pending.cause); lost != "" {
			pending.Fixes = slices.Concat([]fix.Fix{advise.KeepInClass(lost, c.After.Class)}, pending.Fixes)
			c.setPending(pending)
		}
	}
}

// failIfEditTakesNodes turns the warning that rests on scalesFromZero into a failure if an edit has taken away the
// nodes, because that field would excuse a typo too. It does promise that a deleted node comes back.
func (c *Change) failIfEditTakesNodes(nodes []inventory.NodeChange) {
	was, is := c.Before.details(), c.After.details()
	editsNode := slices.ContainsFunc(nodes, func(node inventory.NodeChange) bool { return node.Before != nil && node.After != nil })
	editsSelector := was.hints.selector != is.hints.selector
	keepsNodes := was.offer != nil && is.offer != nil && is.offer.nodes.IsSuperset(was.offer.nodes)

	switch cause := is.warning.newKind; {
	case cause == nil && (editsNode || editsSelector) && (is.offer == nil || is.offer.isEmpty):
		c.setPending(obstacle{Advice: advise.OfEmptiedClass(), cause: &restart.Cause{Kind: restart.CauseNoNode}})
	case cause != nil && (editsNode || editsSelector && !keepsNodes):
		c.setPending(obstacle{Advice: advise.OfNarrowedClass(cause), cause: cause})
	}
}

// setPending replaces the obstacle after the change. It copies the Details, which several Assessments share.
func (c *Change) setPending(pending obstacle) {
	details := c.After.details()
	details.pending = &pending
	details.warning = nil

	c.After.Details = &details
	c.After.Pending = pending.Sentence()
	c.After.Capacity = ""
}

// classOffer has the names, the zones and the taints of the nodes of a class.
type classOffer struct {
	class                *affinityclass.Class
	isEmpty              bool
	nodes, zones, taints sets.Set[string]
	blocking             sets.Set[string] // the taints that the class does not tolerate
}

// offerOf returns the classOffer of a limit, or nil unless that is exactly one class.
func (s *Side) offerOf(c *inventory.Cluster, l nodelimit.Limit) *classOffer {
	if l.Fence || len(l.Classes) != 1 {
		return nil
	}
	class := l.Classes[0]
	if cached := s.offers[class]; cached != nil {
		return cached
	}

	offer := &classOffer{
		class: class, isEmpty: c.LacksNodes(l),
		nodes: sets.New[string](), zones: sets.New[string](), taints: sets.New[string](), blocking: sets.New[string](),
	}
	for _, node := range c.Nodes() {
		if !class.Has(node) {
			continue
		}
		offer.nodes.Insert(node.Name)
		if zone := node.Labels[corev1.LabelTopologyZone]; zone != "" {
			offer.zones.Insert(zone)
		}
		for _, taint := range node.Spec.Taints {
			offer.taints.Insert(taint.ToString())
		}
		for _, taint := range taints.Blocking(class, node) {
			offer.blocking.Insert(taint.ToString())
		}
	}
	s.offers[class] = offer
	return offer
}

// describeLostOffer names what an edit takes away from a class, such as "zone b". It returns "" if that cannot be the
// cause of a Pending Pod.
func describeLostOffer(was, is Details, cause *restart.Cause) string {
	join := func(names sets.Set[string]) string {
		return bounded.JoinTruncated(sets.List(names), advise.MaxNames, len(names))
	}
	editsSelector := was.hints.selector != is.hints.selector
	lostZones := was.offer.zones.Difference(is.offer.zones)
	lostTaints := was.offer.taints.Difference(was.offer.blocking).Intersection(is.offer.blocking)

	var lost []string
	if editsSelector && len(lostZones) > 0 && cause.Kind != restart.CauseTaint {
		lost = append(lost, "zone "+join(lostZones))
	}
	if len(lostTaints) > 0 {
		lost = append(lost, "the toleration of "+join(lostTaints))
	}

	switch {
	case cause.Kind == restart.CauseQuota:
		return ""
	case editsSelector && is.offer.isEmpty:
		return "a selector that matches a node"
	}
	return strings.Join(lost, " and ")
}
