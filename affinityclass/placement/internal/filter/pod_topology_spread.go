package filter

import (
	"fmt"
	"math"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file filters nodes by the topology spread constraints of a Pod or a Kairon Machine (a
// virtual machine). The one that is being placed is called the request.
//
// PreFilter counts the matching Pods in each domain, and Filter computes the skew for one node. Simulations that
// place several Pods update the counts with AddPod and RemovePod, or assume the best case with Relax.

// podTopologySpread enforces DoNotSchedule spread constraints. The domains come from all nodes that
// have every topology key and satisfy the constraint's policies, whether or not they are
// candidates.
//
// Machines follow Kairon's rule instead. The domains come from the remaining candidates only. A
// domain may exceed the smallest other domain by at most maxSkew, so 0 means perfect balance. A
// node without the key passes.
//
// Source: PodTopologySpread.calPreFilterState and Filter of kube-scheduler's plugin podtopologyspread, v1.37.2.
type podTopologySpread struct{ constraints []*spreadState }

// spreadState is the state of one constraint.
type spreadState struct {
	*podinfo.SpreadConstraint
	*cluster.Counts
	scope          *podinfo.Term // selects the Pods to count
	machine        bool          // the request is a Machine
	eligible       []bool        // by node slot; nil means all nodes
	present        []bool        // by domain: it has an eligible node
	domains        int64         // number of present domains
	minimum        int64         // smallest count; 0 if there are fewer than minDomains domains
	self           int64         // 1 if the request matches its own selector
	pendingHelpers int64         // set by Relax: pending Pods that may fill the smallest domain
	missingLabel   *Reason       // reason for a node without the key
	reasonCache[skew]
}

// skew holds a domain's count including the request, and the smallest count of any domain.
type skew struct {
	domain       int32
	count, least int64
}

func (f *podTopologySpread) PreFilter(c *cluster.Cycle, candidates []*cluster.NodeInfo) bool {
	hard := c.Constraints(true) // the DoNotSchedule constraints
	var keys []*cluster.Topology
	for _, s := range hard {
		keys = append(keys, c.Topology(s.Key))
	}
	for _, s := range hard {
		if c.Exhausted() {
			return false
		}
		f.constraints = append(f.constraints, newSpreadState(c, s, candidates, keys))
	}
	c.NodeSteps += len(hard)
	return len(hard) > 0
}

func newSpreadState(c *cluster.Cycle, constraint *podinfo.SpreadConstraint, candidates []*cluster.NodeInfo, keys []*cluster.Topology) *spreadState {
	state := &spreadState{
		SpreadConstraint: constraint,
		scope:            c.SpreadTerm(constraint),
		machine:          c.Pod.Kind == podinfo.Machine,
		reasonCache:      reasonCache[skew]{},
	}

	nodes := candidates
	if !state.machine {
		nodes = c.Order
		state.eligible = c.Eligible(constraint, keys)
		state.missingLabel = missingLabelReason(constraint.Key)
	}
	state.Counts = c.CountMatching(constraint, state.eligible)

	// Only the domains that have an eligible node count for the minimum.
	state.present = make([]bool, len(state.Values))
	for _, n := range nodes {
		domain := state.At(n)
		if domain != cluster.NoDomain && state.isEligible(n) && !state.present[domain] {
			state.present[domain] = true
			state.domains++
		}
	}
	state.minimum = state.minCount(cluster.NoDomain)

	if state.machine || constraint.Selector.Matches(c.Pod.Labels) {
		state.self = 1
	}
	return state
}

// isEligible reports whether Pods on the node count for the constraint.
func (state *spreadState) isEligible(n *cluster.NodeInfo) bool {
	return state.eligible == nil || state.eligible[n.Slot]
}

// belowMinDomains reports whether there are fewer domains than minDomains.
func (state *spreadState) belowMinDomains() bool { return state.domains < state.MinDomains }

// minCount returns the smallest count among the present domains, ignoring the domain except. Pass
// cluster.NoDomain to ignore none. It returns 0 if there are too few domains, and a large number if there
// are none to compare.
func (state *spreadState) minCount(except int32) int64 {
	if state.belowMinDomains() {
		return 0
	}
	least := int64(math.MaxInt32)
	for domain, present := range state.present {
		if present && int32(domain) != except {
			least = min(least, state.In[domain])
		}
	}
	return least
}

func (f *podTopologySpread) Filter(n *cluster.NodeInfo) *Reason {
	for _, state := range f.constraints {
		if reason := state.filter(n); reason != nil {
			return reason
		}
	}
	return nil
}

func (state *spreadState) filter(n *cluster.NodeInfo) *Reason {
	domain := state.At(n)
	if domain == cluster.NoDomain {
		return state.missingLabel // nil for a Machine, so the node passes
	}

	// The skew is the count of the node's domain with the request in it, minus the smallest count. For example,
	// with 2 Pods in zone a and 1 in zone b, the skew is 2 on a node in zone a, and 1 on a node in zone b.
	result := skew{domain: domain, count: state.In[domain] + state.self, least: state.minimum}
	if state.machine {
		// Kairon compares with the smallest other domain. If there is none, or it is larger, the skew is 0.
		result.least = min(result.count, state.minCount(domain))
	}
	if result.count-result.least <= state.MaxSkew+state.pendingHelpers {
		return nil
	}
	return state.get(result, func() *Reason { return state.newReason(result) })
}

func (state *spreadState) newReason(result skew) *Reason {
	reason := &Reason{
		Term: state.String(), TopologyKey: state.Key, Rule: fmt.Sprintf("topology spread %s, maxSkew %d, not satisfied", state, state.MaxSkew),
		Detail: fmt.Sprintf(": %s would have %d, the minimum is %d", state.Values[result.domain], result.count, result.least),
	}
	if state.belowMinDomains() {
		reason.Rule += fmt.Sprintf(" (minDomains is %d but the domain count is %d, so the minimum counts as 0)", state.MinDomains, state.domains)
	}
	return reason
}

func (f *podTopologySpread) Concerns(p *cluster.Placed) bool {
	return slices.ContainsFunc(f.constraints, func(state *spreadState) bool { return p.MatchedBy(state.scope) })
}

func (f *podTopologySpread) AddPod(p *cluster.Placed) { f.change(p, 1) }

func (f *podTopologySpread) RemovePod(p *cluster.Placed) { f.change(p, -1) }

// change adds delta to the count of p's domain in each constraint that counts p, and updates the minimum.
func (f *podTopologySpread) change(p *cluster.Placed, delta int64) {
	for _, state := range f.constraints {
		domain := state.At(p.Node)
		if domain == cluster.NoDomain || !state.isEligible(p.Node) || !p.MatchedBy(state.scope) {
			continue
		}

		wasSmallest := state.In[domain] == state.minimum
		state.In[domain] += delta
		switch {
		case state.belowMinDomains(): // the minimum stays 0
		case delta < 0:
			state.minimum = min(state.minimum, state.In[domain])
		case wasSmallest:
			state.minimum = state.minCount(cluster.NoDomain)
		}
	}
}

// Relax assumes that all matching pending Pods go to the smallest domain. That helps only if there
// are at least minDomains domains.
func (f *podTopologySpread) Relax(others []*cluster.Placed) {
	for _, state := range f.constraints {
		for _, p := range others {
			if !state.belowMinDomains() && p.MatchedBy(state.scope) {
				state.pendingHelpers++
			}
		}
	}
}
