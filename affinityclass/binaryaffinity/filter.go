package binaryaffinity

import "slices"

// Stage is the name of the binary affinity filter in reports and previews.
const Stage = "affinity_constraints"

// tagMatches records which of a value's required tags the neighbours on one node have.
type tagMatches struct {
	all     bool            // a single neighbour has every RequireWith tag
	with    map[string]bool // RequireWith tags that some neighbour has
	without int             // index of the first RequireWithout tag found, or the length of that list
}

func (f *tagMatches) add(v Value, p *Placed) {
	count := 0
	for _, tag := range v.RequireWith {
		if p.Bears(tag) {
			if f.with == nil {
				f.with = map[string]bool{}
			}
			f.with[tag] = true
			count++
		}
	}
	f.all = f.all || count == len(v.RequireWith)
	for i, tag := range v.RequireWithout[:f.without] {
		if p.Bears(tag) {
			f.without = i
			break
		}
	}
}

// refusal returns the first requirement that the node violates, or the zero Refusal.
func (f *tagMatches) refusal(v Value) Refusal {
	for _, tag := range v.RequireWith {
		if !f.with[tag] {
			return Refusal{Word: RequireWith, Tag: tag}
		}
	}
	if len(v.RequireWith) > 0 && !f.all {
		return Refusal{Word: RequireWith}
	}
	if f.without < len(v.RequireWithout) {
		return Refusal{Word: RequireWithout, Tag: v.RequireWithout[f.without]}
	}
	return Refusal{}
}

// FirstOfGroup returns the RequireWith tags that the Pod has itself but no scheduled Pod has. Such a Pod stays pending by design. To start a group, create a Pod that has the tag and
// either does not require it or uses prefer_with_tag.
func (a Ask) FirstOfGroup(own []string, scheduledPodHas func(tag string) bool) (tags []string) {
	for _, tag := range a.Value.RequireWith {
		if slices.Contains(own, tag) && !scheduledPodHas(tag) {
			tags = append(tags, tag)
		}
	}
	return tags
}
