package binaryaffinity

import (
	"iter"
	"slices"
)

// This file evaluates a Pod's binary affinity annotation against one node. The annotation requires
// or prefers a node with, or without, Pods that have certain tags.
//
// The entry point is Request.Evaluate. A Request holds the annotation's value and the Pod that has it (the Requester). Evaluate
// takes the Pods on one node (each a Placed), and returns the result for that node (a NodeResult). Only neighbours
// count: the other unfinished Pods on the node that are in the same namespace and have tags (see Requester.Neighbour).

// Request pairs a binary affinity value with the Pod that requests it.
type Request struct {
	Value     Value
	Requester Requester
}

// NodeResult is the result of evaluating a value against the Pods on one node: the node's score, and whether
// the node is acceptable. Evaluate returns it.
type NodeResult struct {
	// Score adds 1 for each PreferWith tag and subtracts 1 for each PreferWithout tag, for every
	// neighbour. Many matches of one kind therefore outweigh a few of the other.
	Score int64
	// InstanceCount is the number of neighbours that contributed to Score.
	InstanceCount int
	// Considered lists the names of those neighbours, sorted.
	Considered []string
	// Refusal is the requirement that the node violates. It is zero if the node is acceptable.
	Refusal Refusal
}

// Evaluate evaluates the value against the Pods on one node. It does not iterate over pods if the value
// is empty.
func (a Request) Evaluate(pods iter.Seq[*Placed]) NodeResult {
	if a.Value.Empty() || pods == nil {
		return NodeResult{}
	}

	var result NodeResult
	// firstForbidden starts past the end of the list, which means that no forbidden tag has been found.
	required := tagMatches{firstForbidden: len(a.Value.RequireWithout)}
	for p := range pods {
		if !a.Requester.Neighbour(p) {
			continue
		}
		required.add(a.Value, p)

		score, matches := a.Value.score(p)
		result.Score += score
		if matches {
			result.InstanceCount++
			result.Considered = append(result.Considered, p.Name)
		}
	}

	slices.Sort(result.Considered)
	result.Refusal = required.refusal(a.Value)
	return result
}

// score returns one neighbour's contribution to the score, and whether the neighbour has any tag
// named in a preference.
func (v Value) score(p *Placed) (sum int64, matches bool) {
	for _, tag := range v.PreferWith {
		if p.HasTag(tag) {
			sum++
			matches = true
		}
	}
	for _, tag := range v.PreferWithout {
		if p.HasTag(tag) {
			sum--
			matches = true
		}
	}
	return sum, matches
}

// Refusal identifies the requirement that a node violates. It is comparable, so it can be a map
// key.
type Refusal struct {
	Word Word
	// Tag is the missing or forbidden tag. It is empty if every required tag is on the node but no
	// single neighbour has them all.
	Tag string
}

func (r Refusal) String() string {
	switch {
	case r.Word == RequireWithout:
		return string(r.Word) + " " + r.Tag + ": a Pod on the node has this tag"
	case r.Tag == "" && r.Word == RequireWith:
		return string(r.Word) + ": no single Pod on the node has all the tags"
	case r.Word == RequireWith:
		return string(r.Word) + " " + r.Tag + ": no Pod on the node has this tag"
	}
	return ""
}

// Stage is the name of the binary affinity filter in reports and previews.
const Stage = "affinity_constraints"

// tagMatches records which of a value's required tags the neighbours on one node have.
type tagMatches struct {
	oneHasAll      bool            // a single neighbour has every RequireWith tag
	found          map[string]bool // RequireWith tags that some neighbour has
	firstForbidden int             // index of the first RequireWithout tag found, or the length of that list
}

// add records the tags of one neighbour.
func (m *tagMatches) add(v Value, p *Placed) {
	count := 0
	for _, tag := range v.RequireWith {
		if !p.HasTag(tag) {
			continue
		}
		if m.found == nil {
			m.found = map[string]bool{}
		}
		m.found[tag] = true
		count++
	}
	if count == len(v.RequireWith) {
		m.oneHasAll = true
	}

	// Keep the forbidden tag that comes first in the annotation, so that the result does not depend on the order
	// of the neighbours. Only the tags before the one already found can replace it.
	if i := slices.IndexFunc(v.RequireWithout[:m.firstForbidden], p.HasTag); i >= 0 {
		m.firstForbidden = i
	}
}

// refusal returns the first requirement that the node violates, or the zero Refusal.
func (m *tagMatches) refusal(v Value) Refusal {
	for _, tag := range v.RequireWith {
		if !m.found[tag] {
			return Refusal{Word: RequireWith, Tag: tag}
		}
	}
	// kube-scheduler needs a single Pod that matches all required affinity terms. So the node fails if the tags
	// are only spread over several neighbours.
	if len(v.RequireWith) > 0 && !m.oneHasAll {
		return Refusal{Word: RequireWith}
	}
	if m.firstForbidden < len(v.RequireWithout) {
		return Refusal{Word: RequireWithout, Tag: v.RequireWithout[m.firstForbidden]}
	}
	return Refusal{}
}

// FirstOfGroup returns the RequireWith tags that the Pod has itself but no scheduled Pod has. Such a Pod
// stays pending by design. To start a group, create a Pod that has the tag and either does not require
// it or uses prefer_with_tag. own lists the Pod's own tags.
func (a Request) FirstOfGroup(own []string, scheduledPodHas func(tag string) bool) (tags []string) {
	for _, tag := range a.Value.RequireWith {
		if slices.Contains(own, tag) && !scheduledPodHas(tag) {
			tags = append(tags, tag)
		}
	}
	return tags
}

// Placed describes an existing Pod that may be a neighbour.
type Placed struct {
	Namespace, Name, UID string
	Node                 string   // empty if the Pod is not scheduled
	Tags                 []string // sorted
	Finished             bool     // the Pod succeeded or failed
}

// HasTag reports whether the Pod has the tag.
func (p *Placed) HasTag(tag string) bool {
	_, found := slices.BinarySearch(p.Tags, tag)
	return found
}

// Requester identifies the Pod whose value is being evaluated. UID is empty if the Pod is not stored
// yet. Name is also empty if such a Pod uses generateName.
type Requester struct {
	Namespace, Name, UID string
}

// Neighbour reports whether p counts for filtering and scoring. A neighbour is a scheduled,
// unfinished Pod in the same namespace that has at least one tag and is not the asking Pod itself.
func (a Requester) Neighbour(p *Placed) bool {
	isActive := p.Node != "" && !p.Finished
	return isActive && !a.isSamePod(p) && len(p.Tags) > 0 && p.Namespace == a.Namespace
}

// isSamePod compares UIDs if both are known, because a name can be reused.
func (a Requester) isSamePod(p *Placed) bool {
	if a.UID != "" && p.UID != "" {
		return a.UID == p.UID
	}
	return a.Name != "" && a.Name == p.Name && a.Namespace == p.Namespace
}
