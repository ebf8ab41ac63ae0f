package score

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// This file scores the nodes that passed all the filters for the Pod being placed. Rank, in score.go,
// calls its three steps in this order:
//
//  1. scoreNodes collects each node's raw scores as a row of a table. Equal rows are stored once, so
//     1,000 identical nodes and one tainted node may need only two rows.
//  2. nodeScores normalizes and weights each row.
//  3. computeRanks orders the rows.
//
// Binary affinity is an annotation with which a Pod prefers nodes with, or without, Pods that have
// certain tags. It gives each node a separate score, the tier, from the neighbours that count there.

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

// scoreRow holds a node's raw scores, in the columns below. It is an array so that it can be a map key.
type scoreRow [firstPluginColumn + maxPlugins]int64

const (
	// tierColumn holds the binary affinity score.
	tierColumn = iota
	// neighboursColumn holds the node's slot (its index in the snapshot) plus 1 if neighbours contributed
	// to that score, and 0 otherwise. Such a node needs its own row, because its NodeScore lists those
	// neighbours.
	neighboursColumn
	// firstPluginColumn holds the score of the first plugin. Those of the other plugins follow.
	firstPluginColumn
)

// scoreTable stores each distinct scoreRow once. Most nodes have the same scores, so this saves
// both normalization work and memory in the preview.
type scoreTable struct {
	*cluster.Cycle
	plugins []weightedPlugin // one column each
	rows    []scoreRow
}

// scoreNodes scores the nodes and returns the index of each node's row.
// It appends each distinct row to t.rows, so it must run before nodeScores.
func (t *scoreTable) scoreNodes(nodes []*cluster.NodeInfo) []int32 {
	rowOfNode := make([]int32, len(nodes))
	indexOfRow := map[scoreRow]int32{}
	hasPreferences := t.Pod.Binary.Prefers()

	var row scoreRow // still holds the previous node's scores at the start of each iteration
	for i, n := range nodes {
		sameAsPrevious := i > 0 // the first node has no previous one
		set := func(column int, value int64) {
			sameAsPrevious = sameAsPrevious && row[column] == value
			row[column] = value
		}
		if hasPreferences {
			tier, neighbours := t.tierColumns(n)
			set(tierColumn, tier)
			set(neighboursColumn, neighbours)
		}
		for plugin := range t.plugins {
			set(firstPluginColumn+plugin, t.plugins[plugin].Score(n))
		}

		// Adjacent nodes often have equal scores, which saves the map lookup.
		if sameAsPrevious {
			rowOfNode[i] = rowOfNode[i-1]
			continue
		}

		index, known := indexOfRow[row]
		if !known {
			index = int32(len(t.rows))
			indexOfRow[row] = index
			t.rows = append(t.rows, row)
		}
		rowOfNode[i] = index
	}
	return rowOfNode
}

// tierColumns returns the node's values for tierColumn and neighboursColumn.
func (t *scoreTable) tierColumns(n *cluster.NodeInfo) (tier, neighbours int64) {
	// A sight holds the neighbours that count for a node, and the score that they give it.
	if result := t.Neighbours().At(n); result.InstanceCount > 0 {
		return result.Score, 1 + int64(n.Slot)
	}
	return 0, 0
}

// nodeScores converts each row to a normalized and weighted NodeScore.
func (t *scoreTable) nodeScores() []NodeScore {
	scores := make([]NodeScore, len(t.rows))
	terms := make([]Term, len(t.rows)*len(t.plugins)) // one allocation for the Terms of all rows
	for i, row := range t.rows {
		// Give the row an empty slice with room for one Term of each plugin.
		scores[i].Terms = terms[:0:len(t.plugins)]
		terms = terms[len(t.plugins):]

		scores[i].Tier = row[tierColumn]
		if t.Pod.Binary.Prefers() {
			// A row without neighbours has the slot -1. Results is a map, and returns an empty result for it.
			slot := int32(row[neighboursColumn] - 1)
			result := t.Neighbours().Results[slot]
			scores[i].Affinity = &Affinity{InstanceCount: result.InstanceCount, Considered: result.Considered}
		}
	}

	for plugin := range t.plugins {
		for i, value := range t.normalizedScores(plugin) {
			term := Term{Name: t.plugins[plugin].Name, Raw: t.rows[i][firstPluginColumn+plugin], Value: t.plugins[plugin].Weight * value}
			if term.Raw == Ignored {
				term.Raw = 0
			}
			scores[i].Score += term.Value

			// The first plugin is always listed, so that Terms is not empty if every score is 0.
			contributes := term.Value != 0 || term.Raw != 0
			if plugin == 0 || contributes {
				scores[i].Terms = append(scores[i].Terms, term)
			}
		}
	}
	return scores
}

// normalizedScores returns one plugin's normalized score for each row, before weighting.
func (t *scoreTable) normalizedScores(plugin int) []int64 {
	// Normalize only the scores that are not Ignored.
	values := make([]int64, len(t.rows))
	counted := make([]int64, 0, len(t.rows))
	for i := range t.rows {
		values[i] = t.rows[i][firstPluginColumn+plugin]
		if values[i] != Ignored {
			counted = append(counted, values[i])
		}
	}
	if normalizer, ok := t.plugins[plugin].Plugin.(Normalizer); ok && len(counted) > 0 {
		normalizer.NormalizeScore(counted)
	}

	// Put them back in their rows.
	for i := range values {
		if values[i] == Ignored {
			values[i] = 0
			continue
		}
		values[i] = counted[0]
		counted = counted[1:]
	}
	return values
}

// computeRanks returns each row's dense rank, starting at 0 for the best. For example, the scores 70, 90,
// 70 and 10 have the ranks 1, 0, 1 and 2. If tierFirst is true, the tier counts before the score.
func computeRanks(scores []NodeScore, tierFirst bool) []int32 {
	bestFirst := func(a, b int32) int {
		if tierFirst && scores[a].Tier != scores[b].Tier {
			return cmp.Compare(scores[b].Tier, scores[a].Tier)
		}
		return cmp.Compare(scores[b].Score, scores[a].Score)
	}

	order := make([]int32, len(scores))
	for i := range order {
		order[i] = int32(i)
	}
	slices.SortFunc(order, bestFirst)

	ranks := make([]int32, len(scores))
	for i := 1; i < len(order); i++ {
		previous, row := order[i-1], order[i]
		ranks[row] = ranks[previous]
		if bestFirst(previous, row) != 0 {
			ranks[row]++
		}
	}
	return ranks
}
