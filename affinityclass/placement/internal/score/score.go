// Package score is how the nodes that are left rank: one plugin a file, named as in
// kube-scheduler, each with PreScore, Score and NormalizeScore, and the profiles that name
// them. It reads package cluster, changes nothing, and is pure.
package score

import (
	"hash/fnv"
	"math"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Plugin gives each node a part of its score. It is made for one Pod.
type Plugin interface {
	// PreScore reads what the plugin needs, once for all nodes that are left. False leaves
	// it out.
	PreScore(c *cluster.Cycle, left []*cluster.NodeInfo) bool
	Score(n *cluster.NodeInfo) int64
}

// Normalizer is a plugin whose scores mean something beside each other alone.
type Normalizer interface {
	// NormalizeScore brings scores to 0 up to MaxNodeScore. Each stands there once, however
	// many nodes have it.
	NormalizeScore(scores []int64)
}

// Ignored is the score of a node that a plugin leaves out: it has 0, and the others are
// normalised without it.
const Ignored = math.MinInt64

// MaxNodeScore is the most that a plugin gives a node, before its weight.
const MaxNodeScore = 100

// Row is a plugin by the name that candidates show, with its weight.
type Row struct {
	Name string
	Plugin
	Weight int64
}

// Profile is a way to rank.
type Profile string

// The profiles. A Machine is ranked by LeastLoaded alone.
const (
	KubeScheduler Profile = "KubeScheduler"
	LeastLoaded   Profile = "LeastLoaded"
)

// ProfileOf is the profile that ranks the nodes of a Pod, where one is asked for or none.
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

// rows are the plugins that the Pod and the nodes call for.
func rows(c *cluster.Cycle, left []*cluster.NodeInfo, profile Profile) []Row {
	all := leastLoaded()
	switch {
	case profile != KubeScheduler:
	case c.Elsewhere:
		return nil
	default:
		all = kubeScheduler(c.Profile)
	}
	var asked []Row
	for _, row := range all {
		if row.Weight != 0 && row.PreScore(c, left) {
			asked = append(asked, row)
		}
	}
	return asked
}

// Rank orders the nodes that are left, best first. Of those that are alike none is favoured
// for its name: the Pod's own name picks which of the best is first; the others follow by
// name. Beside them is how many share the first place. It is nil when no steps are left.
func Rank(c *cluster.Cycle, left []*cluster.NodeInfo, profile Profile) ([]Candidate, int) {
	plugins := rows(c, left, profile)
	if !c.Spend(len(left) * c.Pod.ScoreSteps()) {
		return nil, 0
	}
	rows := &table{Cycle: c, plugins: plugins}
	of := rows.number(left)
	found := rows.list()
	ranks := ranksOf(found, profile == LeastLoaded)
	many := make([]int32, slices.Max(ranks)+1) // candidates of each rank
	for _, row := range of {
		many[ranks[row]]++
	}
	if profile == KubeScheduler && !c.Elsewhere {
		setOdds(found, ranks, many, looked(c, len(left)))
	}
	next := make([]int32, len(many)) // they are counted out instead of compared, which BenchmarkGrowth carries
	for i := range many[1:] {
		next[i+1] = next[i] + many[i]
	}
	list := make([]Candidate, len(left))
	for i, row := range of {
		at := &next[ranks[row]]
		list[*at] = Candidate{left[i].Name, &found[row]}
		*at++
	}
	first := pick(c.Pod.Object, int(many[0]))
	list[0], list[first] = list[first], list[0]
	return list, int(many[0])
}

// pick is one of so many, which the name of the Pod says.
func pick(of podinfo.Ref, many int) int {
	hash := fnv.New32a()
	_, _ = hash.Write([]byte(of.Namespace + "/" + of.Name))
	return int(hash.Sum32() % uint32(many))
}
