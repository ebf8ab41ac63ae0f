package score

import (
	"hash/fnv"
	"math"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Plugin computes one part of each node's score. An instance serves one Pod.
type Plugin interface {
	// PreScore computes the state that Score needs for the remaining nodes. It returns false to
	// skip the plugin.
	PreScore(c *cluster.Cycle, nodes []*cluster.NodeInfo) bool
	Score(n *cluster.NodeInfo) int64
}

// Normalizer is implemented by plugins whose raw scores are only meaningful relative to each other.
type Normalizer interface {
	// NormalizeScore scales scores to the range 0 to MaxNodeScore. One entry may stand for many
	// nodes.
	NormalizeScore(scores []int64)
}

// Ignored is the score of a node that a plugin skips. The node gets 0 and does not affect
// normalization.
const Ignored = math.MinInt64

// MaxNodeScore is the highest score that a plugin gives a node, before weighting.
const MaxNodeScore = 100

// weightedPlugin is a plugin with its display name and weight.
type weightedPlugin struct {
	Name string
	Plugin
	Weight int64
}

// Profile selects how nodes are ranked.
type Profile string

// The profiles. Machines always use LeastLoaded.
const (
	KubeScheduler Profile = "KubeScheduler"
	LeastLoaded   Profile = "LeastLoaded"
)

// ProfileOf returns the profile for a request, given the caller's choice, which may be empty.
func ProfileOf(r *podinfo.PodInfo, chosen Profile) Profile {
	switch {
	case r.Kind == podinfo.Machine:
		return LeastLoaded
	case chosen == "":
		return KubeScheduler
	default:
		return chosen
	}
}

// activePlugins runs PreScore and returns the profile's plugins that apply.
func activePlugins(c *cluster.Cycle, nodes []*cluster.NodeInfo, profile Profile) []weightedPlugin {
	var all []weightedPlugin
	switch {
	case profile != KubeScheduler:
		all = leastLoadedPlugins()
	case c.Elsewhere: // another scheduler places the Pod, and its plugins are unknown
		return nil
	default:
		all = kubeSchedulerPlugins(c.Profile)
	}

	var active []weightedPlugin
	for _, plugin := range all {
		if plugin.Weight != 0 && plugin.PreScore(c, nodes) {
			active = append(active, plugin)
		}
	}
	return active
}

// Rank returns the nodes best first, and the number that tie for first place. nodes must not be empty.
// Rank returns nil if the step limit is exceeded.
//
// A hash of the Pod's name picks one of the tied nodes to swap into first position, so that no node is
// favoured for its name. Other ties stay in name order.
// Source: prioritizeNodes of k8s.io/kubernetes/pkg/scheduler, v1.37.2.
func Rank(c *cluster.Cycle, nodes []*cluster.NodeInfo, profile Profile) ([]Candidate, int) {
	plugins := activePlugins(c, nodes, profile)
	if !c.Spend(len(nodes) * c.Pod.ScoreSteps()) {
		return nil, 0
	}

	// Nodes with equal raw scores share a row of the table. scores and ranks are indexed by row, and rank 0 is
	// the best.
	table := &scoreTable{Cycle: c, plugins: plugins}
	rowOfNode := table.scoreNodes(nodes)
	scores := table.nodeScores()
	binaryAffinityFirst := profile == LeastLoaded
	ranks := computeRanks(scores, binaryAffinityFirst)

	nodesPerRank := make([]int32, slices.Max(ranks)+1)
	for _, row := range rowOfNode {
		nodesPerRank[ranks[row]]++
	}
	if profile == KubeScheduler && !c.Elsewhere {
		setOdds(scores, ranks, nodesPerRank, numNodesToScore(c, len(nodes)))
	}

	// Order the nodes by rank with a counting sort, which keeps ties in name order.
	nextPosition := make([]int32, len(nodesPerRank))
	for rank := 1; rank < len(nodesPerRank); rank++ {
		nextPosition[rank] = nextPosition[rank-1] + nodesPerRank[rank-1]
	}
	candidates := make([]Candidate, len(nodes))
	for i, row := range rowOfNode {
		rank := ranks[row]
		candidates[nextPosition[rank]] = Candidate{Node: nodes[i].Name, NodeScore: &scores[row]}
		nextPosition[rank]++
	}

	tied := int(nodesPerRank[0])
	winner := pickByName(c.Pod.Object, tied)
	candidates[0], candidates[winner] = candidates[winner], candidates[0]
	return candidates, tied
}

// pickByName returns an index below n, derived from a hash of the Pod's namespace and name.
func pickByName(pod podinfo.Ref, n int) int {
	hash := fnv.New32a()
	_, _ = hash.Write([]byte(pod.Namespace + "/" + pod.Name))
	return int(hash.Sum32() % uint32(n))
}
