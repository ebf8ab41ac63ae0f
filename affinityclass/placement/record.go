package placement

import (
	"fmt"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
)

// This file builds placement records, which describe where a Pod was scheduled and which other
// nodes it could have used. A record also says how the Pod's binary affinity affected the choice. That is
// an annotation that requires or prefers a node with, or without, Pods that have certain tags.

// Outcome describes how a scheduled Pod's binary affinity affected its placement.
type Outcome string

const (
	// NotAsked means that the Pod has no binary affinity.
	NotAsked Outcome = "NotAsked"
	// Honoured means that the Pod got a candidate with the best binary affinity score while others
	// were worse, or that its requirements ruled out some nodes.
	Honoured Outcome = "Honoured"
	// NoEffect means that there was one candidate, or all had the same binary affinity score.
	NoEffect Outcome = "NoEffect"
	// CouldNot means that the node with the best binary affinity score was not a candidate.
	CouldNot Outcome = "CouldNot"
	// Outweighed means that a candidate had a better binary affinity score but lost on other
	// scores.
	Outweighed Outcome = "Outweighed"
	// Untold means that the Pod's node was not a candidate in the snapshot. The scheduler saw a
	// different state, or another scheduler placed the Pod.
	Untold Outcome = "Untold"
)

// Outcomes returns all outcomes, with those that need attention last.
func Outcomes() []Outcome {
	return []Outcome{Honoured, NoEffect, NotAsked, CouldNot, Outweighed, Untold}
}

// Record describes where a Pod was scheduled and what the alternatives were at that time.
type Record struct {
	Namespace string `json:"namespace"`
	Pod       string `json:"pod"`
	UID       string `json:"uid"`
	Version   string `json:"resourceVersion"` // the Pod's resourceVersion when it was bound
	At        string `json:"at"`              // RFC 3339
	Release   string `json:"release,omitempty"`
	Node      string `json:"node"`
	Class     string `json:"class,omitempty"`
	Outside   bool   `json:"outside,omitempty"` // the node was not in the class

	Outcome    Outcome        `json:"outcome"`
	Why        string         `json:"why,omitempty"`
	Nodes      int            `json:"nodes"`             // number of nodes
	Candidates int            `json:"candidates"`        // number of feasible nodes
	Best       []string       `json:"best"`              // candidates, best first, truncated
	Dropped    map[string]int `json:"dropped,omitempty"` // number of nodes dropped by each stage
	Odds       float64        `json:"odds"`              // predicted probability of Node, from 0 to 1
	Unknown    []string       `json:"unknown,omitempty"` // see Preview.Unknown
}

// Records are stored as JSON lines under RecordsKey, in ConfigMaps labelled RecordsLabel in the
// server's namespace.
const (
	// RecordsLabel marks a ConfigMap that holds placement records.
	//
	// Type: label. On: ConfigMap. Set by: server.
	//
	//reference:table other-keys
	RecordsLabel = "affinity.cozystack.io/placements"

	// RecordsAnnotation holds the number of placement records in the ConfigMap.
	//
	// Type: annotation. On: ConfigMap. Set by: server.
	//
	//reference:table other-keys
	RecordsAnnotation = "affinity.cozystack.io/placements"

	// LostAnnotation holds the number of Pods that were bound earlier and were not recorded.
	//
	// Type: annotation. On: ConfigMap. Set by: server.
	//
	//reference:table other-keys
	LostAnnotation = "affinity.cozystack.io/placements-lost"

	// RecordsKey is the key in the data of the ConfigMap.
	RecordsKey = "records"
)

// maxBestBytes limits the total length of the names in Record.Best.
const maxBestBytes = 400

// Record evaluates a newly bound Pod against the snapshot from before the binding. It returns an
// error if the Pod is invalid or too expensive to evaluate.
func (s *Snapshot) Record(pod *v1.Pod, options Options) (*Record, error) {
	if ExceedsLimits(pod) {
		return nil, ErrTooMuch
	}

	// Preview the Pod as the scheduler saw it.
	unbound := *pod
	unbound.Spec.NodeName = ""
	request, err := FromPodBounded(&unbound)
	if err != nil {
		return nil, err
	}
	p := s.Preview(request, options)
	if p.Cut {
		return nil, fmt.Errorf("record Pod %s/%s: evaluation exceeded the work limit", pod.Namespace, pod.Name)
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

	nameBytes := 0
	for _, c := range p.Candidates {
		nameBytes += len(c.Node)
		if nameBytes > maxBestBytes {
			break
		}
		r.Best = append(r.Best, c.Node)
	}

	// Compare the Pod's actual node with the prediction.
	var chosen *Candidate
	if at := slices.IndexFunc(p.Candidates, func(c Candidate) bool { return c.Node == r.Node }); at >= 0 {
		chosen = &p.Candidates[at]
		r.Odds = chosen.Odds
	}
	r.Outcome, r.Why = p.binaryOutcome(chosen, &request.Binary)
	return r, nil
}

// binaryOutcome returns the outcome and its explanation for a Pod that was bound to the chosen candidate.
// chosen is nil if the Pod's node was not a candidate.
func (p *Preview) binaryOutcome(chosen *Candidate, value *binaryaffinity.Value) (Outcome, string) {
	switch {
	case value.Empty():
		return NotAsked, ""
	case chosen == nil:
		return Untold, "its node was not a candidate in the cached cluster state"
	case p.AffineNode != "": // a node that is not a candidate has the best score
		return CouldNot, p.AffineNode + " has the best binary affinity score: " + p.InformativeReason
	}

	// A candidate's Tier is its binary affinity score.
	best, worst := p.Candidates[0].Tier, p.Candidates[0].Tier
	for _, c := range p.Candidates {
		best = max(best, c.Tier)
		worst = min(worst, c.Tier)
	}

	taken := chosen.Tier
	switch {
	case taken < best:
		return Outweighed, fmt.Sprintf("binary affinity score %+d, best %+d", taken, best)
	case worst < best:
		return Honoured, fmt.Sprintf("binary affinity score %+d, worst %+d", taken, worst)
	case value.Requires() && p.stageDroppedNodes(StageTags):
		return Honoured, "its requirements ruled out some nodes"
	case len(p.Candidates) == 1:
		return NoEffect, "it had one candidate"
	}
	return NoEffect, "all candidates had the same binary affinity score"
}
