package maintenance

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file finds the pending Pods that can take capacity from the evicted Pods. A Pod that fits on
// no node stays pending throughout the plan, and must not make the plan uncertain.
//
// For each step, buildStep first calls recordPendingHosts. competingRequests and rivalsOf then read its
// result. A request is a Pod or Machine to be scheduled, and a host is a node that might fit it.
// b.Waiting has the requests of the pending Pods, and b.pendingHosts has the same indexes.

// recordPendingHosts adds to b.pendingHosts the nodes that could take each pending Pod during the current
// step. The hosts of earlier steps stay in the set, because the Pod may have been scheduled there by now.
func (b *planBuilder) recordPendingHosts() {
	others := slices.Concat(b.evictedRequests(b.evictedSoFar), b.Waiting)
	for i, pending := range b.Waiting {
		if b.pendingHosts[i] == nil {
			b.pendingHosts[i] = sets.New[string]()
		}

		// Other Pods can make a node feasible only through affinity or spread constraints.
		dependsOnOtherPods := len(pending.RequiredAffinity)+len(pending.Spread) > 0 || pending.Binary.Requires()
		var relevantOthers []*placement.Request
		if dependsOnOtherPods {
			relevantOthers = others
		}

		// Possible returns the nodes that could take the Pod if the other Pods are placed in its favor.
		hosts := b.withoutEvicted.Possible(pending, relevantOthers)
		b.pendingHosts[i].Insert(hosts...)
	}
}

// competingRequests returns the pending Pods that some node could have taken so far.
func (b *planBuilder) competingRequests() []*placement.Request {
	var competing []*placement.Request
	for i, pending := range b.Waiting {
		if b.pendingHosts[i].Len() > 0 {
			competing = append(competing, pending)
		}
	}
	return competing
}

// rivalsOf returns the pending Pods that could keep a replacement off one of its hosts: by running
// there, or through a constraint that covers several nodes.
func (b *planBuilder) rivalsOf(replacement *placement.Request, hosts []string) []*placement.Request {
	// With any of these, a Pod on a different node can affect where the replacement fits.
	crossesNodes := len(replacement.RequiredAffinity)+len(replacement.RequiredAntiAffinity)+len(replacement.Spread)+
		len(replacement.Volumes)+len(replacement.Claims) > 0

	var rivals []*placement.Request
	for i, pending := range b.Waiting {
		possible := b.pendingHosts[i]
		if possible.Len() == 0 {
			continue // it stays pending, so it takes nothing
		}

		// The pending Pod's own anti-affinity can keep the replacement out of a whole zone.
		mayRepel := len(pending.RequiredAntiAffinity) > 0
		if possible.HasAny(hosts...) || crossesNodes || mayRepel {
			rivals = append(rivals, pending)
		}
	}
	return rivals
}
