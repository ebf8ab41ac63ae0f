package score

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// This file defines a scored node: one that passed all the filters for the Pod being placed.

// Candidate is a node that passed every stage, with its score.
type Candidate struct {
	Node string
	*NodeScore
}

// NodeScore holds a candidate's scores. Candidates with equal scores share one, so it must not be
// modified.
type NodeScore struct {
	Tier  int64 // binary affinity score; 0 if the Pod has no preferences
	Score int64 // the sum of Terms
	// Odds is the probability, from 0 to 1, that kube-scheduler picks the node. It is 0 if another
	// scheduler or profile ranks.
	Odds  float64
	Terms []Term
	// Affinity explains Tier. It is nil if the Pod has no binary affinity preferences.
	Affinity *Affinity
}

// Term is one plugin's contribution to a score.
type Term struct {
	Name  string
	Raw   int64 // before normalization and weighting
	Value int64
}

// Affinity lists the neighbours that contributed to a binary affinity score.
type Affinity struct {
	InstanceCount int
	Considered    []string
}

// maxPlugins is the largest number of score plugins in a profile.
const maxPlugins = 9

// scoreRow holds a node's raw scores. Element 0 is the tier. Element 1 is the node's slot plus 1 if
// neighbours contributed to the tier, and 0 otherwise. The plugin scores follow.
type scoreRow [2 + maxPlugins]int64

// scoreTable stores each distinct scoreRow once. Most nodes have the same scores, so this saves
// both normalization work and memory in the preview.
type scoreTable struct {
	*cluster.Cycle
	plugins []Row
	rows    []scoreRow
}

// scoreNodes scores the nodes and returns the index of each node's row. It compares with the
// previous node first, because adjacent nodes often have equal scores.
func (t *scoreTable) scoreNodes(nodes []*cluster.NodeInfo) []int32 {
	var row scoreRow
	of, numbers, prefers := make([]int32, len(nodes)), map[scoreRow]int32{}, t.Pod.Binary.Prefers()
	for at, n := range nodes {
		alike := at > 0
		set := func(column int, value int64) { alike, row[column] = alike && row[column] == value, value }
		if prefers {
			tier, whose := t.tierColumns(n)
			set(0, tier)
			set(1, whose)
		}
		for i := range t.plugins {
			set(2+i, t.plugins[i].Score(n))
		}
		if alike {
			of[at] = of[at-1]
			continue
		}
		number, known := numbers[row]
		if !known {
			number = int32(len(t.rows))
			numbers[row], t.rows = number, append(t.rows, row)
		}
		of[at] = number
	}
	return of
}

// tierColumns returns the first two elements of the node's row.
func (t *scoreTable) tierColumns(n *cluster.NodeInfo) (tier, whose int64) {
	if sight := t.Neighbours().At(n); sight.InstanceCount > 0 {
		return sight.Score, 1 + int64(n.Slot)
	}
	return 0, 0
}

// nodeScores converts each row to a normalized and weighted NodeScore.
func (t *scoreTable) nodeScores() []NodeScore {
	list, terms := make([]NodeScore, len(t.rows)), make([]Term, len(t.rows)*len(t.plugins))
	for i, row := range t.rows {
		list[i].Tier, list[i].Terms = row[0], terms[:0:len(t.plugins)]
		terms = terms[len(t.plugins):]
		if t.Pod.Binary.Prefers() {
			sight := t.Neighbours().Sights[int32(row[1]-1)] // slot -1 yields the zero value
			list[i].Affinity = &Affinity{sight.InstanceCount, sight.Considered}
		}
	}
	for i := range t.plugins {
		for at, value := range t.normalizedScores(i) {
			term := Term{Name: t.plugins[i].Name, Raw: t.rows[at][2+i], Value: t.plugins[i].Weight * value}
			if term.Raw == Ignored {
				term.Raw = 0
			}
			list[at].Score += term.Value
			if term.Value != 0 || term.Raw != 0 || i == 0 {
				list[at].Terms = append(list[at].Terms, term)
			}
		}
	}
	return list
}

// normalizedScores returns one plugin's normalized score for each row, before weighting.
func (t *scoreTable) normalizedScores(plugin int) []int64 {
	values, counted := make([]int64, len(t.rows)), make([]int64, 0, len(t.rows))
	for i := range t.rows {
		if values[i] = t.rows[i][2+plugin]; values[i] != Ignored {
			counted = append(counted, values[i])
		}
	}
	if n, ok := t.plugins[plugin].Plugin.(Normalizer); ok && len(counted) > 0 {
		n.NormalizeScore(counted)
	}
	for i := range values {
		if values[i] == Ignored {
			values[i] = 0
			continue
		}
		values[i], counted = counted[0], counted[1:]
	}
	return values
}

// computeRanks returns each row's dense rank, starting at 0 for the best. Rows are compared by tier
// first if tiers is true, and then by score.
func computeRanks(list []NodeScore, tiers bool) []int32 {
	compare := func(a, b int32) int {
		if by := cmp.Compare(list[b].Tier, list[a].Tier); tiers && by != 0 {
			return by
		}
		return cmp.Compare(list[b].Score, list[a].Score)
	}
	order, ranks := make([]int32, len(list)), make([]int32, len(list))
	for i := range order {
		order[i] = int32(i)
	}
	slices.SortFunc(order, compare)
	for i, row := range order[1:] {
		ranks[row] = ranks[order[i]]
		if compare(order[i], row) != 0 {
			ranks[row]++
		}
	}
	return ranks
}
