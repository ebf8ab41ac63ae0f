package score

import (
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// kubeSchedulerPlugins returns kube-scheduler's score plugins with their weights in the profile.
// Source: getDefaultPlugins of k8s.io/kubernetes/pkg/scheduler/apis/config/v1, v1.37.2.
func kubeSchedulerPlugins(p *cluster.Profile) []weightedPlugin {
	plugins := []weightedPlugin{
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
	for i := range plugins {
		plugins[i].Weight = p.Weights[plugins[i].Name]
	}
	return plugins
}

// normalize scales scores so that the highest becomes MaxNodeScore.
// Source: DefaultNormalizeScore of kube-scheduler's package helper, v1.37.2.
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
	// The Pod names a scheduler whose configuration is not known.
	if c.Elsewhere {
		return []string{"scheduler " + c.Pod.Scheduler}, 0
	}

	for _, name := range slices.Sorted(maps.Keys(c.Profile.Extenders)) {
		names = append(names, name)
		points += c.Profile.Extenders[name]
	}

	addIfUnread := func(plugin string, kinds ...cluster.ObjectKind) {
		if weight := c.Profile.Weights[plugin]; weight > 0 && slices.ContainsFunc(kinds, c.Lacks) {
			points += MaxNodeScore * weight
		}
	}
	addIfUnread("VolumeBinding", cluster.PersistentVolumeClaims, cluster.StorageClasses, cluster.CSIStorageCapacities)
	addIfUnread("DynamicResources", cluster.ResourceClaims, cluster.ResourceClaimTemplates, cluster.ResourceSlices, cluster.DeviceClasses, cluster.DeviceTaintRules)
	return names, points
}

// Parameters for the number of feasible nodes after which kube-scheduler stops searching.
// Source: numFeasibleNodesToFind of kube-scheduler, v1.37.2.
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
//
// For example, the scheduler scores 100 of 200 feasible nodes, and two nodes are best. The sample misses
// both with the probability 100/200 × 99/199, or about 0.25. So each has odds of about 0.375, and the
// lower ranks share the remaining 0.25.
//
// ranks is parallel to scores, and the result is stored in the Odds of each score.
func setOdds(scores []NodeScore, ranks, nodesPerRank []int32, sampleSize int) {
	remaining := 0 // nodes that the loop below has not passed yet
	for _, nodes := range nodesPerRank {
		remaining += int(nodes)
	}
	unsampled := remaining - sampleSize

	oddsOfRank := make([]float64, len(nodesPerRank))
	missesAll := 1.0 // the probability that the sample has none of the nodes passed so far
	for rank, nodes := range nodesPerRank {
		missesBetterRanks := missesAll
		for i := int32(0); i < nodes && missesAll > negligibleOdds; i++ {
			missesAll *= float64(max(unsampled, 0)) / float64(remaining)
			unsampled--
			remaining--
		}
		oddsOfRank[rank] = (missesBetterRanks - missesAll) / float64(nodes)
	}

	for i := range scores {
		scores[i].Odds = oddsOfRank[ranks[i]]
	}
}
