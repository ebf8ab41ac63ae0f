package compare

import (
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file compares the free capacity for a workload before and after a change. reach.go compares the nodes that the
// workload could use if they were all empty.
//
// A workload fails in a fixed pool if it no longer fits on empty nodes, if it or a competing workload finds no room
// in every order of events, or if in every order a Pod that it preempts finds no other node. In a pool that grows,
// those cases only may lack room, unless nothing recreates the victims.
//
// A workload that gets a new template or more replicas can fail even if it is Pending or denied already, unless it is
// idle or its Pods only queue. Any other change fails for a Pending workload only if it makes things worse, for
// example by cutting it off from a bound volume.

// roomWarning explains why a new Pod may lack room.
type roomWarning struct {
	advise.Advice
	kind      diagnose.Kind
	displaced bool // it would have room if no other workload restarted
	// newKind is why it needs a node unlike those of its class, if only scalesFromZero promises one.
	newKind *restart.Cause
}

// roomWarningOf returns the warning about the new Pod of a Pod or template, or nil.
func roomWarningOf(scan Scan, adviser *advise.ForChange, it *admit.Item) *roomWarning {
	fact := scan.CapacityWarning(it)
	if fact.Kind == diagnose.None {
		return nil
	}

	warning := &roomWarning{Advice: adviser.OnRoomWarning(&fact), kind: fact.Kind, displaced: fact.Restart.Displaced}
	if fact.Growth.NewKind {
		warning.newKind = fact.Restart.Failure.Cause
	}
	return warning
}

// compareRoom decides whether the change is the cause of a shortage that both scans predict.
func (c *Change) compareRoom() {
	was, is := c.Before.details(), c.After.details()

	// If a Pod would lack room only after other Pods have left their nodes, it finds a node today. That predicted
	// failure must not hide one that the change causes.
	if was.rivalsMayStay && !is.rivalsMayStay {
		c.blameForPending()
	}

	// If the rollout stalls for the same reason on both sides, the change is not the cause.
	if c.stallsEitherWay() {
		c.Before.Pending = c.After.Pending
	}
}

// stallsEitherWay reports whether the rollout of the workload would stall for the same reason without the change.
func (c *Change) stallsEitherWay() bool {
	stall := c.Before.details().rolloutStall
	return stall != "" && stall == c.After.details().rolloutStall
}

// causesRoomWarning reports whether the change may be the reason why a new Pod may lack room.
func (c *Change) causesRoomWarning() bool {
	was, is := c.Before.details(), c.After.details()
	switch {
	case c.After.Capacity == "":
		return false
	case c.startsPods(), is.reach > was.reach:
		return true
	case c.Before.Pending != "", c.Before.Preempts != "":
		return false
	case was.roomWarning == nil, is.roomWarning == nil: // a report that was decoded from JSON has no details
		return c.Before.Capacity == ""
	}

	// Both sides have a warning. Without a node or a NodePool, nothing shows that a new selector is right.
	hasNodes := is.classNodes.state == classHasNodes
	hasUncheckedSelector := is.reach == diagnose.DeclaredNodes && !hasNodes && was.fields.selector != is.fields.selector
	hasUncheckedEdit := hasUncheckedSelector || c.describeUncheckedEdit() != ""

	becomesDisplaced := is.roomWarning.displaced && !was.roomWarning.displaced
	hasNewCause := was.roomWarning.kind != is.roomWarning.kind || becomesDisplaced
	return hasUncheckedEdit || hasNewCause || c.Before.Class != c.After.Class
}
