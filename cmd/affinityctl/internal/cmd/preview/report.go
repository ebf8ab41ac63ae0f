package preview

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file defines the report of "affinityctl preview": the possible nodes of each Pod or Kairon
// Machine (a virtual machine).

// Report is the result of a preview, with one item per Pod or Machine.
type Report struct {
	// Conclusions says of each existing workload in the manifests whether it is all right once they are applied.
	Conclusions []conclusion.Workload  `json:"conclusions,omitempty"`
	Records     []*scan.WorkloadRecord `json:"-"` // of the Conclusions

	Items []Item   `json:"items"`
	Notes []string `json:"notes,omitempty"` // missing input and skipped objects

	// Incomplete is true if something that could change the verdict was not evaluated.
	Incomplete bool `json:"-"`
	// Remarks has the Notes that a user can act on.
	Remarks []output.Note `json:"-"`

	pending bool // the items are those that wait for a node
}

// Item is the preview of one Pod or Machine, or of the rollout of an existing workload.
type Item struct {
	Object            placement.Ref     `json:"object"`
	Verdict           placement.Verdict `json:"verdict"`
	Code              int               `json:"code"` // 0 when it fits
	Transient         bool              `json:"transient"`
	Shortfall         string            `json:"shortfall,omitempty"` // the missing resources, such as "600m cpu"
	Full              string            `json:"full,omitempty"`      // describes the full nodes, if binary affinity allows only some nodes
	Rejected          string            `json:"rejected,omitempty"`  // why the API server or the affinity webhook would not create the Pod
	Running           bool              `json:"running,omitempty"`   // the Pod runs on the winner already, and is not replaced
	OldPods           int               `json:"oldPods,omitempty"`   // old Pods that keep running because the rollout stalls at this Pod
	NodePools         []string          `json:"nodePools,omitempty"` // Karpenter NodePools that might add a node for a Pod without candidates
	Winner            string            `json:"winner"`
	Tie               []string          `json:"tie"`
	Profile           placement.Profile `json:"profile"`
	Scheduler         string            `json:"scheduler,omitempty"` // the Pod's scheduler, if no profile has that name
	Priority          int64             `json:"priority"`
	Forced            bool              `json:"forced"`
	Informative       bool              `json:"informative"`
	InformativeReason string            `json:"informativeReason"`
	AffineNode        string            `json:"affineNode,omitempty"` // node with the best binary affinity score, if it is not a candidate
	FirstOfGroup      []string          `json:"firstOfGroup,omitempty"`
	CandidateCount    int               `json:"candidateCount"`
	Unmodelled        []string          `json:"unmodelled"`                 // features of the Pod that no filter evaluates
	UnmodelledPoints  int64             `json:"unmodelledPoints,omitempty"` // most points that unmodelled scoring plugins could add to a score
	Unread            []string          `json:"unread"`                     // kinds that are needed but were not read
	Candidates        []Candidate       `json:"candidates"`
	Stages            []Stage           `json:"stages"`
	Reasons           []string          `json:"reasons"`
	Matrix            []Row             `json:"matrix,omitempty"` // with --explain
	// Advice is set for a Pod without a candidate. It has fixes if the affinity webhook denies the Pod.
	advise.Advice

	// IsWorkload is true if the item stands for all Pods of a workload, and only repeats its conclusion.
	IsWorkload bool `json:"-"`

	workload   inventory.Object  // the object in the manifests that the Pod comes from
	needsNode  *corev1.Pod       // the Pod, if it fits nowhere and a new node could help
	total      int               // number of nodes considered
	unknown    []string          // lines of text output that say what was not evaluated or not read
	obstacles  []output.Obstacle // set if there is no candidate
	maxReasons int               // number of reasons in text output; 0 for all
}

// Candidate is a node that passes all filters. Candidates are listed best first.
type Candidate struct {
	Node     string           `json:"node"`
	Tier     int64            `json:"tier"`
	Score    int64            `json:"score"`
	Odds     float64          `json:"odds"` // probability of being chosen, from 0 to 1; 0 if the profile is not KubeScheduler
	Terms    map[string]int64 `json:"terms"`
	Affinity Affinity         `json:"affinity"`
}

// Affinity lists the inputs of a candidate's tier. It is empty if the Pod has no binary affinity
// preferences.
type Affinity struct {
	InstanceCount *int     `json:"instanceCount,omitempty"`
	Considered    []string `json:"considered,omitzero"`
}

// Stage is one filter, with the number of nodes that remain and the nodes that it rejected.
type Stage struct {
	Stage     string            `json:"stage"`
	Remaining int               `json:"remaining"`
	Dropped   map[string]string `json:"dropped"`
}

// Row is the --explain result for one node.
type Row struct {
	Node    string            `json:"node"`
	Reasons map[string]string `json:"reasons"` // by stage; empty for a candidate
	Fix     string            `json:"fix,omitempty"`
}

// newReport converts previews to a Report, keeping their order. maxReasons limits the reasons per Pod
// in text output; 0 means no limit.
func newReport(previews []*placement.Preview, maxReasons int) *Report {
	report := &Report{Items: output.MapSlice(previews, newInterner().item)}
	for i := range report.Items {
		report.Items[i].maxReasons = maxReasons
	}
	return report
}

// Worst returns the worst verdict. From worst to best, the order is Unsatisfiable, NoCapacity,
// MayFit, Fits.
func (r *Report) Worst() placement.Verdict { return worstOf(r.Items) }

func worstOf(items []Item) placement.Verdict {
	for _, verdict := range []placement.Verdict{placement.Unsatisfiable, placement.NoCapacity, placement.MayFit} {
		if slices.ContainsFunc(items, func(i Item) bool { return i.Verdict == verdict }) {
			return verdict
		}
	}
	return placement.Fits
}

// interner shares one map between nodes with equal results. A separate map for each Pod and node
// would use most of the report's memory.
type interner struct {
	terms   map[*placement.NodeScore]map[string]int64 // Candidate.Terms; nodes with equal scores share one NodeScore
	texts   map[*placement.Reason]string              // the results of Reason.String
	reasons map[string]map[string]string              // Row.Reasons, keyed by the concatenated stages and reasons
}

func (in *interner) item(p *placement.Preview) Item {
	i := Item{
		Object:            p.Object,
		Verdict:           p.Verdict,
		Code:              p.Verdict.Code(),
		Transient:         p.Transient,
		Full:              p.Full,
		Running:           p.Running,
		OldPods:           p.OldPods,
		Winner:            p.Winner,
		Tie:               output.NonNil(p.Tie()),
		Profile:           p.Profile,
		Scheduler:         p.Scheduler,
		Priority:          p.Priority,
		Forced:            p.Forced,
		Informative:       p.Informative,
		InformativeReason: p.InformativeReason,
		AffineNode:        p.AffineNode,
		FirstOfGroup:      p.FirstOfGroup,
		CandidateCount:    len(p.Candidates),
		Unmodelled:        output.NonNil(p.Unmodelled),
		UnmodelledPoints:  p.UnmodelledPoints,
		Unread:            output.NonNil(p.Unread),
		Candidates:        output.MapSlice(p.Candidates, in.candidate),
		Stages:            output.MapSlice(p.Stages, in.stage),
		Matrix:            output.MapSlice(p.Matrix, in.row),
		Reasons:           output.NonNil(p.AllReasons()),
		total:             p.Total,
		unknown:           p.Unknown(),
	}
	if len(p.Candidates) == 0 {
		i.obstacles = output.Obstacles(p)
	}
	if p.Shortfall != nil {
		i.Shortfall = p.Shortfall.Short()
	}
	return i
}

func newInterner() *interner {
	return &interner{
		terms:   map[*placement.NodeScore]map[string]int64{},
		texts:   map[*placement.Reason]string{},
		reasons: map[string]map[string]string{},
	}
}

func (in *interner) candidate(c placement.Candidate) Candidate {
	found := Candidate{Node: c.Node, Tier: c.Tier, Score: c.Score, Odds: c.Odds, Terms: in.terms[c.NodeScore]}
	if found.Terms == nil {
		found.Terms = map[string]int64{}
		for _, t := range c.Terms {
			found.Terms[t.Name] = t.Value
		}
		in.terms[c.NodeScore] = found.Terms
	}
	if c.Affinity != nil {
		found.Affinity = Affinity{&c.Affinity.InstanceCount, output.NonNil(c.Affinity.Considered)}
	}
	return found
}

func (in *interner) row(n placement.NodeReport) Row {
	key := make([]byte, 0, 256) // the stages and reasons, each followed by a zero byte
	for _, r := range n.Reasons {
		key = append(append(key, r.Stage...), 0)
		key = append(append(key, in.text(r)...), 0)
	}

	found := Row{Node: n.Node, Reasons: in.reasons[string(key)], Fix: n.Fix}
	if found.Reasons == nil {
		found.Reasons = make(map[string]string, len(n.Reasons))
		for _, r := range n.Reasons {
			found.Reasons[r.Stage] = in.text(r)
		}
		in.reasons[string(key)] = found.Reasons
	}
	return found
}

func (in *interner) stage(s placement.Stage) Stage {
	found := Stage{Stage: s.Name, Remaining: s.Remaining, Dropped: make(map[string]string, len(s.Dropped))}
	for _, d := range s.Dropped {
		found.Dropped[d.Node] = in.text(d.Reason)
	}
	return found
}

func (in *interner) text(r *placement.Reason) string {
	text, known := in.texts[r]
	if !known {
		text = r.String()
		in.texts[r] = text
	}
	return text
}
