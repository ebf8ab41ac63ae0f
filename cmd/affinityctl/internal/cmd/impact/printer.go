package impact

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Text formats the report for a terminal, grouping objects by release and workload.
func (r Report) Text(width int) string {
	var b strings.Builder
	heading := ""
	for _, group := range GroupChanges(r.Changes) {
		c, next := group[0], "Namespace "+group[0].Object.Namespace
		if c.Release != "" {
			next = "HelmRelease " + c.Release
		}
		if next != heading {
			heading = next
			b.WriteString(output.Wrap(heading, width, 2))
		}
		text := c.Sentence()
		if c.Problem != "" {
			text = c.Headline() + ": " + c.Problem
		} else if c.Before.Message != "" && c.Before.Verdict != review.Unknown { // the change resolves that problem
			text = strings.TrimSuffix(c.Headline()+": "+c.Effect, ": ")
		}
		names := output.MapSlice(group, func(c *audit.ImpactChange) string {
			name := strings.TrimSuffix(c.Object.Kind+" "+c.Object.Name+" "+c.Path, " ")
			if c.After.Outside && !group[0].After.Outside {
				name += " (outside its class)"
			} else if !c.After.Outside && group[0].After.Outside {
				name += " (not outside)"
			}
			return name
		})
		b.WriteString(output.Wrap("  "+text, width, 4) + output.Wrap("    "+output.Some(names, audit.Shown), width, 4) + output.Fix(c.Fixes, "    ", width))
	}
	b.WriteString(output.Notes(slices.Concat(r.Notes, r.Caveats), width))
	for _, why := range r.Rejected {
		b.WriteString(output.Wrap("The API server would reject this change: "+why, width, 2))
	}
	s := r.Summary
	text := fmt.Sprintf("Evaluated %d Pods, templates and releases: %d get worse, %d change in other ways, %d could not be determined", s.Judged, s.Worse, s.Other, s.Unknown)
	if r.Namespace != "" {
		text += ". Only namespace " + r.Namespace + " is reported"
	}
	b.WriteString(output.Wrap(text, width, 2))
	return b.String()
}

// GroupChanges groups the objects of a workload that change in the same way, whatever their nodes.
// Workloads without a problem share a group. A template comes before its Pods.
func GroupChanges(changes []audit.ImpactChange) (groups [][]*audit.ImpactChange) {
	type groupKey struct {
		release, namespace, change string
		workload                   audit.Object
	}
	index := map[groupKey]int{}
	for i := range changes {
		c := &changes[i]
		key := groupKey{release: c.Release, namespace: c.Object.Namespace, change: c.Headline() + c.Effect}
		if c.Problem != "" {
			anyNode := *c
			anyNode.Before.Outside, anyNode.After.Outside = false, false
			key.change, key.workload = anyNode.Headline(), cmp.Or(c.Workload, c.Object)
		}
		if _, known := index[key]; !known {
			index[key], groups = len(groups), append(groups, nil)
		}
		groups[index[key]] = append(groups[index[key]], c)
	}
	for _, group := range groups {
		slices.SortStableFunc(group, func(a, b *audit.ImpactChange) int { return min(len(b.Path), 1) - min(len(a.Path), 1) })
	}
	return groups
}
