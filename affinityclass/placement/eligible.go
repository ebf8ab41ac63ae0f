package placement

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
)

// occupancyStages are the filters that reject a node only for the Pods that run now.
var occupancyStages = []string{StageHostPorts, "volume_restrictions", StageAntiAffinity}

// Eligible returns the sorted nodes that r could get if they were empty. It ignores admission and quotas.
//
// A required affinity to other Pods counts only if one of those nodes satisfies it. Otherwise these Pods have yet to
// arrive, and could go to any of them.
//
// Of the options, only Limit and Done apply. If they end the work, the result can have too many nodes.
func (d *Overlay) Eligible(r *Request, options Options) []string {
	o := d.view(options.Limit)
	o.Done = options.Done
	c := o.NewCycle(r, v1.NamespaceAll).Vacant()

	nodes := o.Considered(nil)
	for _, row := range filter.Plugins(c) {
		isSkipped := row.Name == StageAdmission || slices.Contains(occupancyStages, row.Name)
		if isSkipped || !row.PreFilter(c, nodes) {
			continue
		}

		kept := slices.DeleteFunc(slices.Clone(nodes), func(n *cluster.NodeInfo) bool { return rejectsEmptyNode(row, n) })
		if c.Exhausted() {
			break
		}
		awaitsOtherPods := len(kept) == 0 && (row.Name == StageAffinity || row.Name == StageTags)
		if !awaitsOtherPods {
			nodes = kept
		}
	}
	return namesOf(nodes)
}

// rejectsEmptyNode reports whether a filter of a vacant cycle would reject a node even without the Pods on it.
func rejectsEmptyNode(row filter.Row, n *cluster.NodeInfo) bool {
	reason := row.Filter(n)
	switch {
	case reason == nil:
		return false
	case row.Name == StageResources:
		return !hasUnknownCapacity(n)
	case row.Name == StageSpread:
		return reason.Lacks != ""
	}
	return reason.Blocking.Name == ""
}
