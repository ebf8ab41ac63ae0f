package preview

import "github.com/cozystack/affinityclass/affinityclass/placement"

// alike has nodes that fare alike share one map: one for each Pod on each node would be most of a
// report.
type alike struct {
	terms   map[*placement.NodeScore]map[string]int64
	texts   map[*placement.Reason]string
	reasons map[string]map[string]string // by all their texts
}

func newAlike() *alike {
	return &alike{map[*placement.NodeScore]map[string]int64{}, map[*placement.Reason]string{}, map[string]map[string]string{}}
}

func (a *alike) candidate(c placement.Candidate) Candidate {
	found := Candidate{Node: c.Node, Tier: c.Tier, Score: c.Score, Odds: c.Odds, Terms: a.terms[c.NodeScore]}
	if found.Terms == nil {
		found.Terms = map[string]int64{}
		for _, t := range c.Terms {
			found.Terms[t.Name] = t.Value
		}
		a.terms[c.NodeScore] = found.Terms
	}
	if c.Affinity != nil {
		found.Affinity = Affinity{&c.Affinity.InstanceCount, list(c.Affinity.Considered)}
	}
	return found
}

func (a *alike) row(n placement.NodeReport) Row {
	texts := make([]byte, 0, 256)
	for _, r := range n.Reasons {
		texts = append(append(texts, r.Stage...), 0)
		texts = append(append(texts, a.text(r)...), 0)
	}
	found := Row{Node: n.Node, Reasons: a.reasons[string(texts)], Fix: n.Fix}
	if found.Reasons == nil {
		found.Reasons = make(map[string]string, len(n.Reasons))
		for _, r := range n.Reasons {
			found.Reasons[r.Stage] = a.text(r)
		}
		a.reasons[string(texts)] = found.Reasons
	}
	return found
}

func (a *alike) stage(s placement.Stage) Stage {
	found := Stage{Stage: s.Name, Remaining: s.Remaining, Dropped: make(map[string]string, len(s.Dropped))}
	for _, d := range s.Dropped {
		found.Dropped[d.Node] = a.text(d.Reason)
	}
	return found
}

func (a *alike) text(r *placement.Reason) string {
	text, known := a.texts[r]
	if !known {
		text = r.String()
		a.texts[r] = text
	}
	return text
}
