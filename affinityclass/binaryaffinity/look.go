package binaryaffinity

import (
	"iter"
	"slices"
)

// Ask pairs a binary affinity value with the Pod that requests it.
type Ask struct {
	Value Value
	Asker Asker
}

// Sight is the result of evaluating a value against the Pods on one node.
type Sight struct {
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

// Look evaluates the value against the Pods on one node. It does not iterate over pods if the value
// is empty.
func (a Ask) Look(pods iter.Seq[*Placed]) Sight {
	if a.Value.Empty() || pods == nil {
		return Sight{}
	}
	var sight Sight
	seen := tagMatches{without: len(a.Value.RequireWithout)}
	for p := range pods {
		if !a.Asker.Neighbour(p) {
			continue
		}
		seen.add(a.Value, p)
		score, matches := a.Value.score(p)
		sight.Score += score
		if matches {
			sight.InstanceCount++
			sight.Considered = append(sight.Considered, p.Name)
		}
	}
	slices.Sort(sight.Considered)
	sight.Refusal = seen.refusal(a.Value)
	return sight
}

// score returns one neighbour's contribution to the score, and whether the neighbour has any tag
// named in a preference.
func (v Value) score(p *Placed) (sum int64, matches bool) {
	for _, tag := range v.PreferWith {
		if p.Bears(tag) {
			sum, matches = sum+1, true
		}
	}
	for _, tag := range v.PreferWithout {
		if p.Bears(tag) {
			sum, matches = sum-1, true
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
		return string(r.Word) + " " + r.Tag + ": a Pod there bears it"
	case r.Tag == "" && r.Word == RequireWith:
		return string(r.Word) + ": no one Pod there bears all the tags"
	case r.Word == RequireWith:
		return string(r.Word) + " " + r.Tag + ": no Pod there bears it"
	}
	return ""
}
