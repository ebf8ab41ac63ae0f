package maintenance

import (
	"math/big"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file finds the pending Pods that can take capacity from the evicted Pods. A Pod that fits on
// no node stays pending throughout the plan, and must not make the plan uncertain.
//
// For each step, buildStep first calls recordPendingHosts. competingRequests and pendingRivals then read its
// result. A request is a Pod or Machine to be scheduled, and a host is a node that might fit it.

// pendingPod is an entry of Question.Waiting, with its hosts so far.
type pendingPod struct {
	*placement.Request
	// hosts has a bit for each node that could have taken the Pod in some step. A node stays in the set, because the
	// Pod may have been scheduled there by now.
	hosts big.Int
	// untested lists the other nodes that could still become hosts.
	untested []string
}

func (p *pendingPod) hasHosts() bool { return p.hosts.Sign() != 0 }

// findRoomForPending finds the nodes that have room for each pending Pod once all drains are done. No other node can
// become its host, so the steps test only those.
func (b *planBuilder) findRoomForPending() {
	emptiest := b.newOverlay()
	b.removeUnreplaced(emptiest, slices.Concat(b.groups...))
	for _, result := range b.results {
		b.removeFromOverlay(emptiest, result.leaving)
	}

	b.hostBits = map[string]int{}
	b.pending = make([]pendingPod, len(b.Waiting))
	for i, request := range b.Waiting {
		b.pending[i].Request = request
		b.pending[i].untested = emptiest.WithRoom(request)
	}
}

// recordPendingHosts adds the nodes that could take each pending Pod during step g to its hosts.
func (b *planBuilder) recordPendingHosts(g int) {
	if !slices.ContainsFunc(b.pending, func(p pendingPod) bool { return len(p.untested) > 0 }) {
		return
	}

	others := slices.Concat(b.evictedRequests(b.evictedSoFar), b.Waiting)
	othersIn := map[string][]*placement.Request{}
	for _, other := range others {
		othersIn[other.Object.Namespace] = append(othersIn[other.Object.Namespace], other)
	}
	cordoned := map[string]bool{}
	for _, i := range b.cordonedAt(g) {
		cordoned[b.names[i]] = true
	}

	for i := range b.pending {
		pending := &b.pending[i]
		open := slices.DeleteFunc(slices.Clone(pending.untested), func(node string) bool { return cordoned[node] })
		if len(open) == 0 {
			continue
		}

		// Other Pods can make a node feasible only through affinity or spread constraints.
		var relevantOthers []*placement.Request
		hasTerms := len(pending.RequiredAffinity)+len(pending.Spread) > 0
		isMachine := pending.Pod == nil // its spread counts the Machines of all namespaces
		switch {
		case pending.Binary.Requires(), hasTerms && (isMachine || pending.Crosses()):
			relevantOthers = others
		case hasTerms:
			relevantOthers = othersIn[pending.Object.Namespace]
		}

		// The result has the nodes that could take the Pod if the other Pods are placed in its favor.
		hosts := b.withoutEvicted.PossibleAmong(pending.Request, relevantOthers, open)
		b.addHosts(&pending.hosts, hosts)
		pending.untested = slices.DeleteFunc(pending.untested, func(node string) bool { return slices.Contains(hosts, node) })
	}
}

// addHosts sets the bits of the named nodes.
func (b *planBuilder) addHosts(set *big.Int, hosts []string) {
	for _, host := range hosts {
		bit, known := b.hostBits[host]
		if !known {
			bit = len(b.hostBits)
			b.hostBits[host] = bit
		}
		set.SetBit(set, bit, 1)
	}
}

// competingRequests returns the pending Pods that some node could have taken so far.
func (b *planBuilder) competingRequests() []*placement.Request {
	var competing []*placement.Request
	for i := range b.pending {
		if b.pending[i].hasHosts() {
			competing = append(competing, b.pending[i].Request)
		}
	}
	return competing
}

// pendingRivals returns the pending Pods that could keep a replacement off one of its hosts: by running
// there, or through a constraint that covers several nodes.
func (b *planBuilder) pendingRivals(replacement *placement.Request, hosts []string) (rivals []*placement.Request) {
	// With any of these, a Pod on a different node can affect where the replacement fits.
	crossesNodes := len(replacement.RequiredAffinity)+len(replacement.RequiredAntiAffinity)+len(replacement.Spread)+
		len(replacement.Volumes)+len(replacement.Claims) > 0

	var own, shared big.Int
	b.addHosts(&own, hosts)
	for i := range b.pending {
		pending := &b.pending[i]
		if !pending.hasHosts() {
			continue // it stays pending, so it takes nothing
		}

		// The pending Pod's own anti-affinity can keep the replacement out of a whole zone.
		mayRepel := len(pending.RequiredAntiAffinity) > 0
		if crossesNodes || mayRepel || shared.And(&own, &pending.hosts).Sign() != 0 {
			rivals = append(rivals, pending.Request)
		}
	}
	return rivals
}
