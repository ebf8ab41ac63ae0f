package placement

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/score"
)

// This file computes the Preview of one Pod. buildPreview filters the nodes, and setVerdict then ranks the
// remaining ones or diagnoses why there are none. annotateBinaryAffinity adds the effect of the Pod's binary
// affinity annotation. If the step limit is exceeded at any point, the partial results are discarded.

// previewBuilder holds the state needed to compute one Preview. Its methods fill in the embedded Preview.
// The embedded Cycle holds the Pod, the cluster state and the step counter, which limits the work.
type previewBuilder struct {
	*cluster.Cycle
	*Preview
	options    Options
	considered []*cluster.NodeInfo
}

// buildPreview runs the filters and then scores the remaining nodes.
// Source: schedulePod of k8s.io/kubernetes/pkg/scheduler, v1.37.2.
func buildPreview(o *cluster.Overlay, r *Request, options Options) *Preview {
	o.CountPods = options.CountPods
	termsNamespace := options.TermsNamespace // if set, only the Pods of this namespace apply their anti-affinity to r
	c := o.NewCycle(r, termsNamespace)
	considered := o.Considered(options.Nodes)

	p := &Preview{
		Object:      r.Object,
		Profile:     score.ProfileOf(r, options.Profile),
		Priority:    o.Priority(r),
		Forced:      options.Nodes != nil,
		Informative: true, // until annotateBinaryAffinity finds that the preferences had no effect
		Total:       len(considered),
	}
	if c.Elsewhere { // another scheduler places the Pod
		p.Scheduler = r.Scheduler
	}

	// Filter the nodes. The plugins record in the cycle what they could not read or evaluate.
	isBrief := options.Brief && !options.Explain && !r.Binary.Prefers() // annotateBinaryAffinity reads the dropped nodes
	stages, feasible := filter.Run(c, filter.WithQuotas(c), considered, filter.Options{Explain: options.Explain, SkipReasons: isBrief})
	if isBrief && len(feasible) == 0 {
		options.Brief = false
		return buildPreview(o, r, options)
	}
	filter.DoubtMissingDrivers(c, feasible)

	// Collect what the preview does not cover: kinds that were not read, and filters and scores that are not modelled.
	unmodelledScores, points := score.Unmodelled(c, p.Profile)
	p.UnmodelledPoints = points
	p.Unread = c.Lacking()
	p.Unmodelled = slices.Sorted(slices.Values(slices.Concat(c.Unmodelled(), unmodelledScores)))
	if c.Exhausted() {
		return p.withoutResults()
	}
	p.Stages = stages

	// Score the feasible nodes, or explain why there are none.
	m := &previewBuilder{Cycle: c, Preview: p, options: options, considered: considered}
	if options.Explain {
		m.fillMatrix()
	}
	m.setVerdict(feasible)
	m.annotateBinaryAffinity()
	if c.Exhausted() {
		return p.withoutResults()
	}
	return p
}

// setVerdict sets the verdict and ranks the remaining nodes, if any.
func (m *previewBuilder) setVerdict(feasible []*cluster.NodeInfo) {
	// Preemption is not modelled. Mention that only if no node fits and preemption could change the result.
	if len(feasible) > 0 || m.preemptionCannotHelp() {
		m.Preview.Unmodelled = slices.DeleteFunc(m.Preview.Unmodelled, func(what string) bool { return what == podinfo.Preemption })
	}
	if len(feasible) == 0 {
		m.diagnoseNoCandidates()
		return
	}

	m.Verdict = Fits
	if m.Doubtful() { // the filters could not check everything
		m.Verdict = MayFit
	}

	m.Candidates, m.Tied = score.Rank(m.Cycle, feasible, m.Preview.Profile)
	usesOtherScheduler := m.Scheduler != ""
	switch {
	case len(m.Candidates) == 0: // the step limit was exceeded
	case usesOtherScheduler:
		m.Tied = 0 // the other scheduler's ranking is unknown
	default:
		m.Winner = m.Candidates[0].Node
	}
}

// preemptionCannotHelp reports whether every node fails on its name, labels or taints.
func (p *Preview) preemptionCannotHelp() bool {
	return slices.ContainsFunc(p.Stages, func(s Stage) bool {
		return s.Remaining == 0 && slices.Contains([]string{StageNodeName, StageUnschedulable, StageNodeSelector, StageTaints}, s.Name)
	})
}

// withoutResults returns a copy of p that is marked Cut and has no verdict, stages or candidates.
func (p *Preview) withoutResults() *Preview {
	return &Preview{
		Object: p.Object, Profile: p.Profile, Priority: p.Priority, Forced: p.Forced, Informative: true,
		Total: p.Total, Scheduler: p.Scheduler, Unmodelled: p.Unmodelled, UnmodelledPoints: p.UnmodelledPoints, Unread: p.Unread, Cut: true,
	}
}

// fillMatrix fills Preview.Matrix with every reason for every node, and suggests a fix where one
// change is enough.
func (m *previewBuilder) fillMatrix() {
	m.Matrix = make([]NodeReport, len(m.considered))
	rows := make(map[string]*NodeReport, len(m.considered))
	for i, n := range m.considered {
		m.Matrix[i].Node = n.Name
		rows[n.Name] = &m.Matrix[i]
	}

	for _, stage := range m.Stages {
		for _, drop := range stage.Dropped {
			rows[drop.Node].Reasons = append(rows[drop.Node].Reasons, drop.Reason)
		}
	}

	for _, row := range rows {
		if len(row.Reasons) == 1 || isOnlyCordoned(row.Reasons) {
			row.Fix = row.Reasons[0].Fix()
		}
	}
}

// isOnlyCordoned reports whether the only reasons are spec.unschedulable and its corresponding taint.
func isOnlyCordoned(reasons []*Reason) bool {
	if len(reasons) != 2 || reasons[0].Stage != StageUnschedulable {
		return false
	}
	const cordonTaint = v1.TaintNodeUnschedulable + ":" + string(v1.TaintEffectNoSchedule)
	isOnlyTaint := reasons[1].Fix() != "" // the reason for a taint has a fix only if no other taint is untolerated
	return reasons[1].Term == cordonTaint && isOnlyTaint
}

// diagnoseNoCandidates chooses between Unsatisfiable and NoCapacity. It runs the filters again as
// if all resources were free. The verdict is NoCapacity only if some node then passes, so a
// shortage cannot hide a conflict.
//
// Host ports, taints and neighbours stay, so a Pod whose host port is taken on every node is Unsatisfiable.
func (m *previewBuilder) diagnoseNoCandidates() {
	m.Verdict = Unsatisfiable

	// A node that passes now was rejected only because it is full.
	_, fullNodes := filter.Run(m.Vacant(), filter.WithQuotas(m.Cycle), m.considered, filter.Options{})
	if len(fullNodes) == 0 {
		return
	}

	// Count the steps of findShortfall, which filters these nodes once more.
	if !m.Spend(len(fullNodes) * (podinfo.DropSteps + m.Pod.FilterSteps())) {
		return
	}

	m.Verdict = NoCapacity
	m.Transient = true
	m.Shortfall = findShortfall(m.Cycle, fullNodes)
	m.Full = describeFullNodes(m.Pod.Binary, len(fullNodes), m.Shortfall)
}

// findShortfall returns the limiting resource on the node that is closest to fitting, measured by
// the missing fraction of the request. If no node is short, it returns the limiting quota.
func findShortfall(c *cluster.Cycle, fullNodes []*cluster.NodeInfo) *Shortfall {
	plugins := filter.CapacityPlugins(c, fullNodes)
	missingFraction := func(a Amount) float64 { return float64(a.Need-a.Have) / float64(max(a.Need, 1)) }
	byMissingFraction := func(a, b Amount) int { return cmp.Compare(missingFraction(a), missingFraction(b)) }

	var nearest *Shortfall
	for _, n := range fullNodes {
		reason := filter.FirstFailure(plugins, n)
		if reason == nil || len(reason.Short) == 0 {
			continue
		}
		scarcest := slices.MaxFunc(reason.Short, byMissingFraction)
		if nearest == nil || byMissingFraction(scarcest, nearest.Amount) < 0 {
			nearest = &Shortfall{Node: n.Name, Amount: scarcest}
		}
	}

	overQuota := filter.OverQuota(c)
	if nearest == nil && overQuota != nil && len(overQuota.Short) > 0 {
		return &Shortfall{Amount: overQuota.Short[0], Quota: overQuota.Term}
	}
	return nearest
}

// describeFullNodes explains that a shortage concerns only the nodes that satisfy the Pod's binary
// affinity requirements. It returns "" if there are no requirements or a quota is the limit.
func describeFullNodes(value binaryaffinity.Value, nodes int, short *Shortfall) string {
	if !value.Requires() || short == nil || short.Quota != "" {
		return ""
	}
	if nodes == 1 {
		return "counting only the 1 node that satisfies " + formatRequiredTags(value)
	}
	return fmt.Sprintf("counting only the %d nodes that satisfy %s", nodes, formatRequiredTags(value))
}

// formatRequiredTags formats the requirements of a value, for example "require_with_tag web and
// require_without_tag batch, noisy".
func formatRequiredTags(v binaryaffinity.Value) string {
	var parts []string
	for _, word := range []binaryaffinity.Word{binaryaffinity.RequireWith, binaryaffinity.RequireWithout} {
		if tags := v.Tags(word); len(tags) > 0 {
			parts = append(parts, string(word)+" "+strings.Join(tags, ", "))
		}
	}
	return strings.Join(parts, " and ")
}

// annotateBinaryAffinity records whether the Pod's binary affinity preferences could affect the
// result, and whether the Pod is the first of its group. A placement that had no alternatives
// neither honours nor violates a preference.
func (m *previewBuilder) annotateBinaryAffinity() {
	if !m.Spend(m.Total) { // one step for each node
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
	node, why := m.findPreferredNonCandidate()
	if node == "" {
		return ""
	}
	m.AffineNode = node
	return "preferred node not a candidate: " + why
}

// findPreferredNonCandidate returns the non-candidate with the best binary affinity score, if it
// beats every candidate, and the reason why it is not a candidate.
func (m *previewBuilder) findPreferredNonCandidate() (node, why string) {
	// A candidate's Tier is its binary affinity score, the same measure as the Score of the other nodes below.
	best := m.Candidates[0].Tier
	for i := range m.Candidates {
		best = max(best, m.Candidates[i].Tier)
	}

	for _, stage := range m.Stages {
		for _, drop := range stage.Dropped {
			nodeScore := m.Cycle.Neighbours().At(m.NodeOf(drop.Node)).Score
			if nodeScore > best {
				best = nodeScore
				node, why = drop.Node, "dropped by "+stage.Name
			}
		}
	}

	for _, n := range m.unconsideredNodes() {
		nodeScore := m.Cycle.Neighbours().At(n).Score
		if nodeScore > best {
			best = nodeScore
			node, why = n.Name, "not among the selected nodes"
		}
	}
	return node, why
}

// unconsideredNodes returns the nodes that Options.Nodes leaves out.
func (m *previewBuilder) unconsideredNodes() []*cluster.NodeInfo {
	if m.options.Nodes == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(m.Order), func(n *cluster.NodeInfo) bool {
		_, isConsidered := slices.BinarySearchFunc(m.considered, n.Name, func(n *cluster.NodeInfo, name string) int { return cmp.Compare(n.Name, name) })
		return isConsidered
	})
}
