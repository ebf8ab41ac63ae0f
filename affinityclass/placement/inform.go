package placement

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
)

// annotateBinaryAffinity records whether the Pod's binary affinity preferences could affect the
// result, and whether the Pod is the first of its group. A placement that had no alternatives
// neither honours nor violates a preference.
func (m *previewBuilder) annotateBinaryAffinity() {
	if !m.Spend(m.Total) {
		return
	}
	if m.Verdict == Unsatisfiable && m.stageDroppedNodes(filter.StageTags) {
		m.Preview.FirstOfGroup = m.Cycle.FirstOfGroup()
	}
	if m.Pod.Binary.Prefers() {
		m.InformativeReason = m.explainNoChoice()
		m.Informative = m.InformativeReason == ""
	}
	m.Preview.Neighbours = m.NeighboursRead()
}

// stageDroppedNodes reports whether the stage dropped any node that earlier stages had kept.
func (p *Preview) stageDroppedNodes(stage string) bool {
	before := p.Total
	for _, s := range p.Stages {
		if s.Name == stage {
			return s.Remaining < before
		}
		before = s.Remaining
	}
	return false
}

// explainNoChoice returns why the preferences could not take effect: there were fewer than two
// candidates, or the most preferred node is not a candidate. Otherwise it returns "".
func (m *previewBuilder) explainNoChoice() string {
	if len(m.Candidates) < 2 {
		return fmt.Sprintf("only %d candidates", len(m.Candidates))
	}
	node, how := m.findPreferredNonCandidate()
	if node == "" {
		return ""
	}
	m.AffineNode = node
	return "affine node not a candidate: " + how
}

// findPreferredNonCandidate returns the non-candidate with the best binary affinity score, if it
// beats every candidate, and the reason why it is not a candidate.
func (m *previewBuilder) findPreferredNonCandidate() (node, how string) {
	best := m.Candidates[0].Tier
	for i := range m.Candidates {
		best = max(best, m.Candidates[i].Tier)
	}
	for _, stage := range m.Stages {
		for _, drop := range stage.Dropped {
			if score := m.Cycle.Neighbours().At(m.NodeOf(drop.Node)).Score; score > best {
				best, node, how = score, drop.Node, "dropped by "+stage.Name
			}
		}
	}
	for _, n := range m.unconsideredNodes() {
		if score := m.Cycle.Neighbours().At(n).Score; score > best {
			best, node, how = score, n.Name, "not among the nodes asked about"
		}
	}
	return node, how
}

// unconsideredNodes returns the nodes that Options.Nodes leaves out.
func (m *previewBuilder) unconsideredNodes() []*cluster.NodeInfo {
	if m.options.Nodes == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(m.Order), func(n *cluster.NodeInfo) bool {
		_, asked := slices.BinarySearchFunc(m.considered, n.Name, func(n *cluster.NodeInfo, name string) int { return cmp.Compare(n.Name, name) })
		return asked
	})
}
