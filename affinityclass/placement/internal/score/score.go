// Package score ranks the nodes that passed the filters. The plugins are named after their
// kube-scheduler counterparts and implement PreScore, Score and optionally NormalizeScore. A
// Profile selects the set of plugins.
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
	PreScore(c *cluster.Cycle, left []*cluster.NodeInfo) bool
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

// Row is a plugin with its display name and weight.
type Row struct {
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
func ProfileOf(r *podinfo.PodInfo, asked Profile) Profile {
	switch {
	case r.Kind == podinfo.Machine:
		return LeastLoaded
	case asked == "":
		return KubeScheduler
	default:
		return asked
	}
}

// activePlugins runs PreScore and returns the profile's plugins that apply.
func activePlugins(c *cluster.Cycle, left []*cluster.NodeInfo, profile Profile) []Row {
	all := leastLoadedPlugins()
	switch {
	case profile != KubeScheduler:
	case c.Elsewhere:
		return nil
	default:
		all = kubeSchedulerPlugins(c.Profile)
	}
	var asked []Row
	for _, row := range all {
		if row.Weight != 0 && row.PreScore(c, left) {
			asked = append(asked, row)
		}
	}
	return asked
}

// Rank returns the nodes best first, and the number that tie for first place. A hash of the Pod's
// name picks one of the tied nodes to swap into first position, so that no node is favoured for its
// name. Other ties stay in name order. Rank returns nil if the step limit is exceeded.
func Rank(c *cluster.Cycle, left []*cluster.NodeInfo, profile Profile) ([]Candidate, int) {
	plugins := activePlugins(c, left, profile)
	if !c.Spend(len(left) * c.Pod.ScoreSteps()) {
		return nil, 0
	}
	rows := &scoreTable{Cycle: c, plugins: plugins}
	of := rows.scoreNodes(left)
	found := rows.nodeScores()
	ranks := computeRanks(found, profile == LeastLoaded)
	many := make([]int32, slices.Max(ranks)+1) // number of candidates with each rank
	for _, row := range of {
		many[ranks[row]]++
	}
	if profile == KubeScheduler && !c.Elsewhere {
		setOdds(found, ranks, many, numNodesToScore(c, len(left)))
	}
	next := make([]int32, len(many)) // counting sort
	for i := range many[1:] {
		next[i+1] = next[i] + many[i]
	}
	list := make([]Candidate, len(left))
	for i, row := range of {
		at := &next[ranks[row]]
		list[*at] = Candidate{left[i].Name, &found[row]}
		*at++
	}
	first := pickByName(c.Pod.Object, int(many[0]))
	list[0], list[first] = list[first], list[0]
	return list, int(many[0])
}

// pickByName returns an index below many, derived from a hash of the Pod's namespace and name.
func pickByName(of podinfo.Ref, many int) int {
	hash := fnv.New32a()
	_, _ = hash.Write([]byte(of.Namespace + "/" + of.Name))
	return int(hash.Sum32() % uint32(many))
}
