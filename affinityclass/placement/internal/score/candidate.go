package score

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// Candidate is a node that passed every stage, with its score.
type Candidate struct {
	Node string
	*NodeScore
}

// NodeScore is how a candidate ranks. Candidates that score alike share one; it
// must not be changed.
type NodeScore struct {
	Tier  int64 // the binary score; 0 when nothing binary is asked
	Score int64 // the sum of Terms
	// Odds is how likely the node is, from 0 to 1; 0 where kube-scheduler does not rank.
	Odds  float64
	Terms []Term
	// Affinity is what the tier was made of; nil when nothing binary is asked.
	Affinity *Affinity
}

// Term is what one plugin gives.
type Term struct {
	Name  string
	Raw   int64 // before it is normalised and weighted
	Value int64
}

// Affinity counts the neighbours that made a binary score.
type Affinity struct {
	InstanceCount int
	Considered    []string
}

// maxPlugins is how many plugins a profile may have.
const maxPlugins = 9

// scores are the tier of a node, by whose neighbours it has that (its slot and 1, 0 for
// nobody's), and what each plugin gives it.
type scores [2 + maxPlugins]int64

// table numbers the rows of scores that differ. Of many nodes few do, so that what is
// normalised, summed and shown is once for all that score alike, and no preview keeps more;
// BenchmarkPreview carries it.
type table struct {
	*cluster.Cycle
	plugins []Row
	rows    []scores
}

// number is that of each node's row. Nodes next to each other often score alike.
func (t *table) number(nodes []*cluster.NodeInfo) []int32 {
	var row scores
	of, numbers, prefers := make([]int32, len(nodes)), map[scores]int32{}, t.Pod.Binary.Prefers()
	for at, n := range nodes {
		alike := at > 0
		set := func(column int, value int64) { alike, row[column] = alike && row[column] == value, value }
		if prefers {
			tier, whose := t.tier(n)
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

// tier is how a row begins.
func (t *table) tier(n *cluster.NodeInfo) (tier, whose int64) {
	if sight := t.Neighbours().At(n); sight.InstanceCount > 0 {
		return sight.Score, 1 + int64(n.Slot)
	}
	return 0, 0
}

// list is what is shown of each row.
func (t *table) list() []NodeScore {
	list, terms := make([]NodeScore, len(t.rows)), make([]Term, len(t.rows)*len(t.plugins))
	for i, row := range t.rows {
		list[i].Tier, list[i].Terms = row[0], terms[:0:len(t.plugins)]
		terms = terms[len(t.plugins):]
		if t.Pod.Binary.Prefers() {
			sight := t.Neighbours().Sights[int32(row[1]-1)] // of nobody's it is empty
			list[i].Affinity = &Affinity{sight.InstanceCount, sight.Considered}
		}
	}
	for i := range t.plugins {
		for at, value := range t.normalized(i) {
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

// normalized is what a plugin gives to each row, before its weight.
func (t *table) normalized(plugin int) []int64 {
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

// ranksOf is by row how many different ones are better: of a higher tier, where tiers
// count, or of a higher score.
func ranksOf(list []NodeScore, tiers bool) []int32 {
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
