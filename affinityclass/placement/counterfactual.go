package placement

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// diagnoseNoCandidates chooses between Unsatisfiable and NoCapacity. It runs the filters again as
// if all resources were free. The verdict is NoCapacity only if some node then passes, so a
// shortage cannot hide a conflict.
func (m *previewBuilder) diagnoseNoCandidates() {
	m.Verdict = Unsatisfiable
	_, could := filter.Run(m.Vacant(), filter.WithQuotas(m.Cycle), m.considered, false)
	if len(could) == 0 || !m.Spend(len(could)*(podinfo.DropSteps+m.Pod.FilterSteps())) {
		return
	}
	m.Verdict, m.Transient = NoCapacity, true
	m.Shortfall = findShortfall(m.Cycle, could)
	m.Full = describeFullNodes(m.Pod.Binary, len(could), m.Shortfall)
}

// findShortfall returns the limiting resource on the node that is closest to fitting, measured by
// the missing fraction of the request. If no node is short, it returns the limiting quota.
func findShortfall(c *cluster.Cycle, could []*cluster.NodeInfo) *Shortfall {
	plugins := filter.CapacityPlugins(c, could)
	missing := func(a Amount) float64 { return float64(a.Need-a.Have) / float64(max(a.Need, 1)) }
	more := func(a, b Amount) int { return cmp.Compare(missing(a), missing(b)) }
	var nearest *Shortfall
	for _, n := range could {
		reason := filter.FirstFailure(plugins, n)
		if reason == nil || len(reason.Short) == 0 {
			continue
		}
		if most := slices.MaxFunc(reason.Short, more); nearest == nil || more(most, nearest.Amount) < 0 {
			nearest = &Shortfall{Node: n.Name, Amount: most}
		}
	}
	if reason := filter.OverQuota(c); nearest == nil && reason != nil {
		return &Shortfall{Amount: reason.Short[0], Quota: reason.Term}
	}
	return nearest
}

// describeFullNodes explains that a shortage concerns only the nodes that satisfy the Pod's binary
// affinity requirements. It returns "" if there are no requirements or a quota is the limit.
func describeFullNodes(value binaryaffinity.Value, nodes int, short *Shortfall) string {
	if !value.Requires() || short == nil || short.Quota != "" {
		return ""
	}
	if nodes == 1 {
		return "full only on the 1 node that satisfies " + formatRequiredTags(value)
	}
	return fmt.Sprintf("full only on the %d nodes that satisfy %s", nodes, formatRequiredTags(value))
}

// formatRequiredTags formats the requirements of a value, for example "require_with_tag web and
// require_without_tag batch, noisy".
func formatRequiredTags(v binaryaffinity.Value) string {
	var parts []string
	for _, word := range []binaryaffinity.Word{binaryaffinity.RequireWith, binaryaffinity.RequireWithout} {
		if tags := v.Tags(word); len(tags) > 0 {
			parts = append(parts, string(word)+" "+strings.Join(tags, ", "))
		}
	}
	return strings.Join(parts, " and ")
}
