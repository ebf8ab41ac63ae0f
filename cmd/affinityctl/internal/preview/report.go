// Package preview turns what affinityclass/placement foresees into what affinityctl
// answers, for people and for programs: where Pods could land and, from its package surge,
// what the drain of a node needs, with the placeholder to apply.
//
// It decides nothing; every verdict, score and reason is placement's. It opens no file and
// knows no cluster.
package preview

import "github.com/cozystack/affinityclass/affinityclass/placement"

// Report is the answer, one item for each Pod.
type Report struct {
	Items []Item   `json:"items"`
	Notes []string `json:"notes,omitempty"` // what the answer had to do without

	// Incomplete reports that something that could change the verdict was not evaluated.
	Incomplete bool `json:"-"`
}

// Item is where one Pod could land.
type Item struct {
	Object            placement.Ref     `json:"object"`
	Verdict           placement.Verdict `json:"verdict"`
	Code              int               `json:"code"` // 0 when it fits
	Transient         bool              `json:"transient"`
	Shortfall         string            `json:"shortfall,omitempty"` // what binds: "600m cpu"
	Full              string            `json:"full,omitempty"`      // where, when a binary value leaves only some nodes
	Winner            string            `json:"winner"`
	Tie               []string          `json:"tie"`
	Profile           placement.Profile `json:"profile"`
	Scheduler         string            `json:"scheduler,omitempty"` // that decides, where no profile has its name
	Priority          int64             `json:"priority"`
	Forced            bool              `json:"forced"`
	Informative       bool              `json:"informative"`
	InformativeReason string            `json:"informativeReason"`
	AffineNode        string            `json:"affineNode,omitempty"` // that was no candidate
	FirstOfGroup      []string          `json:"firstOfGroup,omitempty"`
	CandidateCount    int               `json:"candidateCount"`
	Unmodelled        []string          `json:"unmodelled"`                 // what the Pod uses and no stage judges
	UnmodelledPoints  int64             `json:"unmodelledPoints,omitempty"` // of a score, that it may decide
	Unread            []string          `json:"unread"`                     // kinds of objects that it needs and that were not given
	Candidates        []Candidate       `json:"candidates"`
	Stages            []Stage           `json:"stages"`
	Reasons           []string          `json:"reasons"`
	Matrix            []Row             `json:"matrix,omitempty"` // with --explain

	total   int
	unknown []string
	most    int // reasons that text shows; 0 for all
}

// Candidate is a node that is left; best first.
type Candidate struct {
	Node     string           `json:"node"`
	Tier     int64            `json:"tier"`
	Score    int64            `json:"score"`
	Odds     float64          `json:"odds"` // from 0 to 1; 0 where kube-scheduler does not rank
	Terms    map[string]int64 `json:"terms"`
	Affinity Affinity         `json:"affinity"`
}

// Affinity is what a tier was made of; {} when nothing binary is preferred.
type Affinity struct {
	InstanceCount *int     `json:"instanceCount,omitempty"`
	Considered    []string `json:"considered,omitzero"`
}

// Stage is one filter: the nodes left after it, and those it dropped.
type Stage struct {
	Stage     string            `json:"stage"`
	Remaining int               `json:"remaining"`
	Dropped   map[string]string `json:"dropped"`
}

// Row is one node in the matrix of --explain.
type Row struct {
	Node    string            `json:"node"`
	Reasons map[string]string `json:"reasons"` // by stage; empty for a candidate
	Fix     string            `json:"fix,omitempty"`
}

// New makes the report of previews, in their order. Text shows so many reasons of each; 0
// is all.
func New(previews []*placement.Preview, reasons int) *Report {
	report := &Report{Items: each(previews, newAlike().item)}
	for i := range report.Items {
		report.Items[i].most = reasons
	}
	return report
}

// Worst is the verdict that counts: unsatisfiable over no capacity over may fit over fits.
func (r *Report) Worst() placement.Verdict {
	worst := placement.Fits
	for i := range r.Items {
		switch r.Items[i].Verdict {
		case placement.Unsatisfiable:
			return placement.Unsatisfiable
		case placement.NoCapacity:
			worst = placement.NoCapacity
		case placement.MayFit:
			if worst == placement.Fits {
				worst = placement.MayFit
			}
		}
	}
	return worst
}

func (a *alike) item(p *placement.Preview) Item {
	i := Item{
		Object: p.Object, Verdict: p.Verdict, Code: p.Verdict.Code(), Transient: p.Transient,
		Winner: p.Winner, Tie: list(p.Tie()), Profile: p.Profile, Scheduler: p.Scheduler, Priority: p.Priority, Forced: p.Forced,
		Informative: p.Informative, InformativeReason: p.InformativeReason, AffineNode: p.AffineNode, FirstOfGroup: p.FirstOfGroup, Full: p.Full,
		CandidateCount: len(p.Candidates), Unmodelled: list(p.Unmodelled), UnmodelledPoints: p.UnmodelledPoints, Unread: list(p.Unread),
		Candidates: each(p.Candidates, a.candidate), Stages: each(p.Stages, a.stage), Matrix: each(p.Matrix, a.row),
		Reasons: list(p.AllReasons()), total: p.Total, unknown: p.Unknown(),
	}
	if p.Shortfall != nil {
		i.Shortfall = p.Shortfall.Short()
	}
	return i
}

// each makes one thing of each other, and never null: readers of JSON may count on a list.
func each[A, B any](all []A, of func(A) B) []B {
	made := make([]B, 0, len(all))
	for _, one := range all {
		made = append(made, of(one))
	}
	return made
}

// list never gives null either.
func list(all []string) []string { return append([]string{}, all...) }
