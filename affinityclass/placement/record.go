package placement

import (
	"fmt"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
)

// Outcome is what became of the binary value of a Pod that was placed.
type Outcome string

const (
	// NotAsked says that the Pod wanted nothing of its neighbours' tags.
	NotAsked Outcome = "NotAsked"
	// Honoured says that it is on the best of its candidates by the tags there, some being
	// worse, or that what it requires left out nodes.
	Honoured Outcome = "Honoured"
	// NoEffect says that there was no choice: one candidate, or all alike.
	NoEffect Outcome = "NoEffect"
	// CouldNot says that a node with better neighbours than every candidate was none.
	CouldNot Outcome = "CouldNot"
	// Outweighed says that a candidate had better neighbours, and other scores weighed more.
	Outweighed Outcome = "Outweighed"
	// Untold says that its node was no candidate by what was known then: the scheduler knew
	// other neighbours, or another one decided.
	Untold Outcome = "Untold"
)

// Outcomes are all of them, those that need a look last.
func Outcomes() []Outcome {
	return []Outcome{Honoured, NoEffect, NotAsked, CouldNot, Outweighed, Untold}
}

// Record is how a Pod came to its node: what there was to choose from at that moment.
type Record struct {
	Namespace string `json:"namespace"`
	Pod       string `json:"pod"`
	UID       string `json:"uid"`
	Version   string `json:"resourceVersion"` // of the Pod, as it was bound
	At        string `json:"at"`              // RFC 3339
	Release   string `json:"release,omitempty"`
	Node      string `json:"node"`
	Class     string `json:"class,omitempty"`
	Outside   bool   `json:"outside,omitempty"` // the node was not of the class

	Outcome    Outcome        `json:"outcome"`
	Why        string         `json:"why,omitempty"`
	Nodes      int            `json:"nodes"`             // there were
	Candidates int            `json:"candidates"`        // of these
	Best       []string       `json:"best"`              // the candidates, best first, as far as there is room
	Dropped    map[string]int `json:"dropped,omitempty"` // nodes by the stage that dropped them
	Odds       float64        `json:"odds"`              // of its node, from 0 to 1
	Unknown    []string       `json:"unknown,omitempty"` // what the answer had to do without
}

// Records are kept in ConfigMaps beside the server that bear RecordsLabel: under RecordsKey a
// line of JSON each. The annotations say how many there are, and how many Pods were bound
// before that are in none.
const (
	RecordsLabel      = "affinity.cozystack.io/placements"
	RecordsAnnotation = "affinity.cozystack.io/placements"
	LostAnnotation    = "affinity.cozystack.io/placements-lost"
	RecordsKey        = "records"
)

// recordedNames bounds the names in Best, in bytes.
const recordedNames = 400

// Record judges a Pod that was just bound against the snapshot from before. The error says
// why there is none: the Pod cannot be read, or there was too much to look at.
func (s *Snapshot) Record(pod *v1.Pod, options Options) (*Record, error) {
	if ExceedsLimits(pod) {
		return nil, ErrTooMuch
	}
	free := *pod
	free.Spec.NodeName = ""
	request, err := FromPodBounded(&free)
	if err != nil {
		return nil, err
	}
	p := s.Preview(request, options)
	if p.Cut {
		return nil, fmt.Errorf("record Pod %s/%s: too much to look at", pod.Namespace, pod.Name)
	}
	r := &Record{
		Namespace: pod.Namespace, Pod: pod.Name, UID: string(pod.UID), Version: pod.ResourceVersion, Node: pod.Spec.NodeName,
		Nodes: p.Total, Candidates: len(p.Candidates), Best: []string{}, Dropped: map[string]int{}, Unknown: p.Unknown(),
	}
	for _, stage := range p.Stages {
		if len(stage.Dropped) > 0 {
			r.Dropped[stage.Name] = len(stage.Dropped)
		}
	}
	room := recordedNames
	for _, c := range p.Candidates {
		if room -= len(c.Node); room < 0 {
			break
		}
		r.Best = append(r.Best, c.Node)
	}
	at := slices.IndexFunc(p.Candidates, func(c Candidate) bool { return c.Node == r.Node })
	if at >= 0 {
		r.Odds = p.Candidates[at].Odds
	}
	r.Outcome, r.Why = p.outcome(at, &request.Binary)
	return r, nil
}

// outcome is what became of the value of a Pod on the candidate at a place, -1 for none, and
// why for people.
func (p *Preview) outcome(at int, value *binaryaffinity.Value) (Outcome, string) {
	switch {
	case value.Empty():
		return NotAsked, ""
	case at < 0:
		return Untold, "its node was no candidate by what was known"
	case p.AffineNode != "":
		return CouldNot, p.AffineNode + " would rank above all: " + p.InformativeReason
	}
	best, worst := p.Candidates[0].Tier, p.Candidates[0].Tier
	for _, c := range p.Candidates {
		best, worst = max(best, c.Tier), min(worst, c.Tier)
	}
	taken := p.Candidates[at].Tier
	switch {
	case taken < best:
		return Outweighed, fmt.Sprintf("neighbours %+d there, %+d at best", taken, best)
	case worst < best:
		return Honoured, fmt.Sprintf("neighbours %+d there, %+d at worst", taken, worst)
	case value.Requires() && p.narrowed(StageTags):
		return Honoured, "what it requires left out nodes"
	case len(p.Candidates) == 1:
		return NoEffect, "it had one candidate"
	}
	return NoEffect, "its candidates were alike"
}
