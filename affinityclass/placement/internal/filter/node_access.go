package filter

import (
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// accessRule selects the nodes that can access a volume or allocated devices.
type accessRule struct {
	wanted *v1.NodeSelector
	reason *Reason // reason for all other nodes

	compiled *nodeaffinity.LazyErrorNodeSelector // on first use
	matches  cluster.NodeMatches                 // set only for the node affinity of a volume
}

// newAccessRule returns the rule for a selector. subject starts the message, for example "volume
// pv1 of claim shop/data is". A nil selector yields a nil rule, which allows every node.
func newAccessRule(subject string, wanted *v1.NodeSelector) *accessRule {
	if wanted == nil {
		return nil
	}

	text := podinfo.SelectorText(wanted)
	return &accessRule{
		wanted: wanted,
		reason: &Reason{Term: text, TopologyKey: topologyKeyOf(wanted), Rule: subject + " only at " + text},
	}
}

// checkAccess returns the reason of the first rule that the node fails, or nil.
func checkAccess(all []*accessRule, n *v1.Node) *Reason {
	for _, r := range all {
		if r != nil && !r.allows(n) {
			return r.reason
		}
	}
	return nil
}

func (r *accessRule) allows(n *v1.Node) bool {
	if r.compiled == nil {
		r.compiled = nodeaffinity.NewLazyErrorNodeSelector(r.wanted)
	}
	ok, err := r.compiled.Match(n)
	return ok && err == nil
}

// topologyKeyOf returns the finest topology label that a selector uses, or "" if that cannot be
// determined.
func topologyKeyOf(s *v1.NodeSelector) string {
	var keys []string
	for _, term := range s.NodeSelectorTerms {
		for _, r := range term.MatchExpressions {
			keys = append(keys, r.Key)
		}
	}

	for _, key := range append([]string{v1.LabelHostname}, zoneLabels()...) {
		if slices.Contains(keys, key) {
			return key
		}
	}

	// A driver's own topology label counts only if it is the only key.
	slices.Sort(keys)
	if distinct := slices.Compact(keys); len(distinct) == 1 {
		return distinct[0]
	}
	return ""
}

// AccessSelectors returns the selectors that a node similar to like must match to access the Pod's
// bound volumes and allocated devices. It ignores unbound and unallocated claims.
func AccessSelectors(c *cluster.Cycle, like *cluster.NodeInfo) []*v1.NodeSelector {
	// Run PreFilter of the three plugins that build access rules, only to collect those rules. That needs no
	// candidate nodes. PreFilter returns false if the plugin has nothing to check.
	var all []*accessRule
	if f := (&volumeBinding{}); f.PreFilter(c, nil) {
		for _, b := range f.bound {
			all = append(all, f.accessRuleOn(like, b))
		}
	}
	if f := (&volumeZone{}); f.PreFilter(c, nil) {
		all = append(all, f.zones...)
	}
	if f := (&dynamicResources{}); f.PreFilter(c, nil) {
		all = append(all, f.bound...)
	}

	var found []*v1.NodeSelector
	for _, r := range all {
		if r != nil {
			found = append(found, r.wanted)
		}
	}
	return found
}
