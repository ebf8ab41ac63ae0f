package score

import (
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// kubeScheduler are the plugins of kube-scheduler, with their weights in a profile.
func kubeScheduler(p *cluster.Profile) []Row {
	rows := []Row{
		{Name: "NodeResourcesFit", Plugin: &nodeResourcesFit{}},
		{Name: "NodeResourcesBalancedAllocation", Plugin: &nodeResourcesBalancedAllocation{}},
		{Name: "ImageLocality", Plugin: &imageLocality{}},
		{Name: "InterPodAffinity", Plugin: &interPodAffinity{}},
		{Name: "NodeAffinity", Plugin: &nodeAffinity{}},
		{Name: "PodTopologySpread", Plugin: &podTopologySpread{}},
		{Name: "TaintToleration", Plugin: &taintToleration{}},
		{Name: "VolumeBinding", Plugin: &volumeBinding{}},
		{Name: "DynamicResources", Plugin: &dynamicResources{}},
	}
	for i := range rows {
		rows[i].Weight = p.Weights[rows[i].Name]
	}
	return rows
}

// normalize brings scores to 0 up to MaxNodeScore by the greatest of them.
// Source: DefaultNormalizeScore of kube-scheduler's package helper.
func normalize(scores []int64) {
	most := slices.Max(scores)
	for i := range scores {
		if most > 0 {
			scores[i] = MaxNodeScore * scores[i] / most
		}
	}
}

// Unmodelled names who decides beside what is known here, and of how many points of a node's
// score nothing is known: those of extenders, and of the plugins whose volumes or devices were
// not read.
func Unmodelled(c *cluster.Cycle, profile Profile) (names []string, points int64) {
	if profile != KubeScheduler {
		return nil, 0
	}
	if c.Elsewhere {
		return []string{"scheduler " + c.Pod.Scheduler}, 0
	}
	for _, name := range slices.Sorted(maps.Keys(c.Profile.Extenders)) {
		names, points = append(names, name), points+c.Profile.Extenders[name]
	}
	blind := func(plugin string, kinds ...cluster.ObjectKind) {
		if weight := c.Profile.Weights[plugin]; weight > 0 && slices.ContainsFunc(kinds, c.Lacks) {
			points += MaxNodeScore * weight
		}
	}
	blind("VolumeBinding", cluster.PersistentVolumeClaims, cluster.StorageClasses, cluster.CSIStorageCapacities)
	blind("DynamicResources", cluster.ResourceClaims, cluster.ResourceClaimTemplates, cluster.ResourceSlices, cluster.DeviceClasses, cluster.DeviceTaintRules)
	return names, points
}

// How many feasible nodes kube-scheduler is content with, on a cluster of at least so many.
// Source: numFeasibleNodesToFind of kube-scheduler.
const (
	fewNodes       = 100
	leastPercent   = 5
	mostPercent    = 50
	nodesAPercent  = 125
	wholeInPercent = 100
)

// looked is how many of the feasible nodes kube-scheduler scores.
func looked(c *cluster.Cycle, feasible int) int {
	nodes := len(c.Order)
	if nodes < fewNodes {
		return feasible
	}
	percent := int(c.Profile.PercentageOfNodesToScore)
	if percent == 0 {
		percent = max(mostPercent-nodes/nodesAPercent, leastPercent)
	}
	return min(feasible, max(nodes*percent/wholeInPercent, fewNodes))
}

// never is where odds are counted no further. Those of thousands of nodes would become subnormal
// numbers, with which a processor is slow.
const never = 1e-18

// setOdds says how likely each candidate is. Of nodes that score alike each is as likely:
// which of them kube-scheduler takes rests on an order that it alone knows. So does which
// nodes it looks at, where it does not look at all: a node that scores less wins when none
// that is better is among them.
func setOdds(list []NodeScore, ranks, many []int32, looked int) {
	left := 0
	for _, n := range many {
		left += int(n)
	}
	unseen := left - looked
	odds, none := make([]float64, len(many)), 1.0
	for rank, n := range many {
		before := none
		for ; n > 0 && none > never; n-- {
			none *= float64(max(unseen, 0)) / float64(left)
			unseen, left = unseen-1, left-1
		}
		odds[rank] = (before - none) / float64(many[rank])
	}
	for i := range list {
		list[i].Odds = odds[ranks[i]]
	}
}
