package filter

import (
	"fmt"
	"math"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file filters nodes by the topology spread constraints of a Pod or a Kairon Machine (a
// virtual machine).

// podTopologySpread enforces DoNotSchedule spread constraints. The domains come from all nodes that
// have every topology key and satisfy the constraint's policies, whether or not they are
// candidates.
//
// Machines follow Kairon's rule instead. The domains come from the remaining candidates only. A
// domain may exceed the smallest other domain by at most maxSkew, so 0 means perfect balance. A
// node without the key passes.
type podTopologySpread struct{ constraints []*spreadState }

// spreadState is the state of one constraint.
type spreadState struct {
	*podinfo.SpreadConstraint
	*cluster.Counts
	scope          *podinfo.Term // selects the Pods to count
	machine        bool
	eligible       []bool  // by node slot; nil means all nodes
	present        []bool  // by domain: it has an eligible node
	domains        int64   // number of present domains
	minimum        int64   // smallest count; 0 if there are fewer than minDomains domains
	self           int64   // 1 if the request matches its own selector
	pendingHelpers int64   // set by Relax: pending Pods that may fill the smallest domain
	missingLabel   *Reason // reason for a node without the key
	reasonCache[skew]
}

// skew holds a domain's count including the request, and the smallest count of any domain.
type skew struct {
	domain       int32
	count, least int64
}

func (f *podTopologySpread) PreFilter(c *cluster.Cycle, left []*cluster.NodeInfo) bool {
	hard := c.Constraints(true)
	var keys []*cluster.Topology
	for _, s := range hard {
		keys = append(keys, c.Topology(s.Key))
	}
	for _, s := range hard {
		if c.Exhausted() {
			return false
		}
		f.constraints = append(f.constraints, newSpreadState(c, s, left, keys))
	}
	c.NodeSteps += len(hard)
	return len(hard) > 0
}

func newSpreadState(c *cluster.Cycle, s *podinfo.SpreadConstraint, left []*cluster.NodeInfo, keys []*cluster.Topology) *spreadState {
	k := &spreadState{SpreadConstraint: s, scope: c.SpreadTerm(s), machine: c.Pod.Kind == podinfo.Machine, reasonCache: reasonCache[skew]{}}
	if !k.machine {
		left, k.eligible, k.missingLabel = c.Order, c.Eligible(s, keys), missingLabelReason(s.Key)
	}
	k.Counts = c.CountMatching(s, k.eligible)
	k.present = make([]bool, len(k.Values))
	for _, n := range left {
		if domain := k.At(n); domain != cluster.NoDomain && k.isEligible(n) && !k.present[domain] {
			k.present[domain] = true
			k.domains++
		}
	}
	k.minimum = k.minCount(cluster.NoDomain)
	if k.machine || s.Selector.Matches(c.Pod.Labels) {
		k.self = 1
	}
	return k
}

// isEligible reports whether Pods on the node count for the constraint.
func (k *spreadState) isEligible(n *cluster.NodeInfo) bool {
	return k.eligible == nil || k.eligible[n.Slot]
}

// belowMinDomains reports whether there are fewer domains than minDomains.
func (k *spreadState) belowMinDomains() bool { return k.domains < k.MinDomains }

// minCount returns the smallest count among the present domains, ignoring the domain except. It
// returns 0 if there are too few domains, and a large number if there are none to compare.
func (k *spreadState) minCount(except int32) int64 {
	if k.belowMinDomains() {
		return 0
	}
	least := int64(math.MaxInt32)
	for domain, there := range k.present {
		if there && int32(domain) != except {
			least = min(least, k.In[domain])
		}
	}
	return least
}

func (f *podTopologySpread) Filter(n *cluster.NodeInfo) *Reason {
	for _, k := range f.constraints {
		if reason := k.filter(n); reason != nil {
			return reason
		}
	}
	return nil
}

func (k *spreadState) filter(n *cluster.NodeInfo) *Reason {
	domain := k.At(n)
	if domain == cluster.NoDomain {
		return k.missingLabel
	}
	how := skew{domain, k.In[domain] + k.self, k.minimum}
	if k.machine {
		how.least = min(how.count, k.minCount(domain))
	}
	if how.count-how.least <= k.MaxSkew+k.pendingHelpers {
		return nil
	}
	return k.get(how, func() *Reason { return k.newReason(how) })
}

func (k *spreadState) newReason(how skew) *Reason {
	reason := &Reason{
		Term: k.String(), TopologyKey: k.Key, Rule: fmt.Sprintf("topology spread %s, maxSkew %d, not satisfied", k, k.MaxSkew),
		Detail: fmt.Sprintf(": %s would have %d, the minimum is %d", k.Values[how.domain], how.count, how.least),
	}
	if k.belowMinDomains() {
		reason.Rule += fmt.Sprintf(" (minDomains is %d but the domain count is %d, so the minimum counts as 0)", k.MinDomains, k.domains)
	}
	return reason
}

func (f *podTopologySpread) Concerns(p *cluster.Placed) bool {
	return slices.ContainsFunc(f.constraints, func(k *spreadState) bool { return p.MatchedBy(k.scope) })
}

func (f *podTopologySpread) AddPod(p *cluster.Placed) { f.change(p, 1) }

func (f *podTopologySpread) RemovePod(p *cluster.Placed) { f.change(p, -1) }

func (f *podTopologySpread) change(p *cluster.Placed, by int64) {
	for _, k := range f.constraints {
		domain := k.At(p.Node)
		if domain == cluster.NoDomain || !k.isEligible(p.Node) || !p.MatchedBy(k.scope) {
			continue
		}
		last := k.In[domain] == k.minimum // this may be the last domain with the smallest count
		k.In[domain] += by
		switch {
		case k.belowMinDomains():
		case by < 0:
			k.minimum = min(k.minimum, k.In[domain])
		case last:
			k.minimum = k.minCount(cluster.NoDomain)
		}
	}
}

// Relax assumes that all matching pending Pods go to the smallest domain. That helps only if there
// are at least minDomains domains.
func (f *podTopologySpread) Relax(others []*cluster.Placed) {
	for _, k := range f.constraints {
		for _, p := range others {
			if !k.belowMinDomains() && p.MatchedBy(k.scope) {
				k.pendingHelpers++
			}
		}
	}
}
