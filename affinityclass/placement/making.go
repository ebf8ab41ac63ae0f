package placement

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/score"
)

// previewBuilder holds the state needed to compute one Preview.
type previewBuilder struct {
	*cluster.Cycle
	*Preview
	options    Options
	considered []*cluster.NodeInfo
}

// buildPreview runs the filters and then scores the remaining nodes.
func buildPreview(o *cluster.Overlay, r *Request, options Options) *Preview {
	o.CountPods = options.CountPods
	c := o.NewCycle(r, options.Heard)
	m := &previewBuilder{Cycle: c, options: options, considered: o.Considered(options.Nodes)}
	m.Preview = &Preview{
		Object: r.Object, Profile: score.ProfileOf(r, options.Profile), Priority: o.Priority(r),
		Forced: options.Nodes != nil, Informative: true,
		Total: len(m.considered),
	}
	if c.Elsewhere {
		m.Scheduler = r.Scheduler
	}
	found, left := filter.Run(c, filter.WithQuotas(c), m.considered, options.Explain)
	beside, points := score.Unmodelled(c, m.Preview.Profile)
	m.UnmodelledPoints, m.Preview.Unread = points, c.Lacking()
	m.Preview.Unmodelled = slices.Sorted(slices.Values(slices.Concat(c.Unmodelled(), beside)))
	if c.Exhausted() {
		return m.withoutResults()
	}
	m.Stages = found
	if options.Explain {
		m.fillMatrix()
	}
	m.setVerdict(left)
	m.annotateBinaryAffinity()
	if c.Exhausted() {
		return m.withoutResults()
	}
	return m.Preview
}

// setVerdict sets the verdict and ranks the remaining nodes, if any.
func (m *previewBuilder) setVerdict(left []*cluster.NodeInfo) {
	if len(left) == 0 {
		m.diagnoseNoCandidates()
		return
	}
	m.Verdict = Fits
	m.Preview.Unmodelled = slices.DeleteFunc(m.Preview.Unmodelled, func(what string) bool { return what == podinfo.Preemption })
	if m.Doubtful() {
		m.Verdict = MayFit
	}
	m.Candidates, m.Tied = score.Rank(m.Cycle, left, m.Preview.Profile)
	switch {
	case len(m.Candidates) == 0: // the step limit was exceeded
	case m.Scheduler != "":
		m.Tied = 0 // the other scheduler's ranking is unknown
	default:
		m.Winner = m.Candidates[0].Node
	}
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
		if len(row.Reasons) == 1 || len(row.Reasons) == 2 && isOnlyCordoned(row.Reasons) {
			row.Fix = row.Reasons[0].Fix()
		}
	}
}

// isOnlyCordoned reports whether the two reasons are spec.unschedulable and its corresponding
// taint.
func isOnlyCordoned(reasons []*Reason) bool {
	return reasons[0].Stage == StageUnschedulable && reasons[1].Term == v1.TaintNodeUnschedulable+":"+string(v1.TaintEffectNoSchedule) && reasons[1].Fix() != ""
}
