package score

import (
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// kubeSchedulerPlugins returns kube-scheduler's score plugins with their weights in the profile.
func kubeSchedulerPlugins(p *cluster.Profile) []Row {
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

// normalize scales scores so that the highest becomes MaxNodeScore.
// Source: DefaultNormalizeScore of kube-scheduler's package helper.
func normalize(scores []int64) {
	most := slices.Max(scores)
	for i := range scores {
		if most > 0 {
			scores[i] = MaxNodeScore * scores[i] / most
		}
	}
}

// Unmodelled returns the external schedulers or extenders that also affect the Pod, and the most
// score points that cannot be predicted. Those points come from extenders and from plugins whose
// volumes or devices were not loaded.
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

// Parameters for the number of feasible nodes after which kube-scheduler stops searching.
// Source: numFeasibleNodesToFind of kube-scheduler.
const (
	minNodesToScore = 100
	minPercent      = 5
	basePercent     = 50
	nodesPerPercent = 125
	hundredPercent  = 100
)

// numNodesToScore returns how many of the feasible nodes kube-scheduler scores.
func numNodesToScore(c *cluster.Cycle, feasible int) int {
	nodes := len(c.Order)
	if nodes < minNodesToScore {
		return feasible
	}
	percent := int(c.Profile.PercentageOfNodesToScore)
	if percent == 0 {
		percent = max(basePercent-nodes/nodesPerPercent, minPercent)
	}
	return min(feasible, max(nodes*percent/hundredPercent, minNodesToScore))
}

// negligibleOdds is the probability below which setOdds stops multiplying. With thousands of nodes
// the values would become subnormal, which is slow on many CPUs.
const negligibleOdds = 1e-18

// setOdds computes the probability of each candidate. kube-scheduler's tie-breaking and sampling
// cannot be observed, so both are treated as random. Tied nodes are equally likely, and a node with
// a lower score wins if the sample contains no better node.
func setOdds(list []NodeScore, ranks, many []int32, looked int) {
	left := 0
	for _, n := range many {
		left += int(n)
	}
	unseen := left - looked
	odds, none := make([]float64, len(many)), 1.0
	for rank, n := range many {
		before := none
		for ; n > 0 && none > negligibleOdds; n-- {
			none *= float64(max(unseen, 0)) / float64(left)
			unseen, left = unseen-1, left-1
		}
		odds[rank] = (before - none) / float64(many[rank])
	}
	for i := range list {
		list[i].Odds = odds[ranks[i]]
	}
}
