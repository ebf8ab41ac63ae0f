package audit

import (
	"context"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file turns the findings about Pods and templates into one finding for each workload.

// mergeByWorkload regroups the findings of the Diagnosis, and chooses their fixes.
func (s *scan) mergeByWorkload(ctx context.Context) {
	d, standings := s.diagnosis, map[Object]*Standing{}
	for entry := range d.listed {
		standings[entry.object] = nil
	}
	for at := range s.all {
		if st, named := standings[s.all[at].Object]; named && st == nil {
			standings[s.all[at].Object] = &s.all[at]
		}
	}
	type workloadTopic struct {
		workload Object
		problemKey
	}
	var all []*Problem
	merged, examples, listed := map[workloadTopic]*Problem{}, map[*Problem]*Standing{}, map[problemObject]bool{}
	for _, p := range d.problems {
		for _, object := range p.Objects {
			st, key := standings[object], workloadTopic{object, problemKey{p.group, p.Reason, p.topic}}
			if st != nil {
				key.workload = st.Workload.Object
			}
			one := merged[key]
			if one == nil {
				one = &Problem{Reason: p.Reason, Severity: p.Severity, Workload: key.workload, group: p.group}
				merged[key], all = one, append(all, one)
			}
			if one.Problem == "" || exampleRank(st) > exampleRank(examples[one]) {
				one.Advice, one.Cause, examples[one] = p.Advice, p.Cause, st
			}
			if p.Severity == SeverityProblem {
				one.Severity = SeverityProblem
			}
			if entry := (problemObject{one, object}); !listed[entry] {
				listed[entry], one.Objects = true, append(one.Objects, object)
			}
			for _, detail := range p.Details {
				if len(one.Details) < Shown && !slices.Contains(one.Details, detail) {
					one.Details = append(one.Details, detail)
				}
			}
		}
	}
	for _, p := range all {
		if st := examples[p]; st != nil {
			p.Fixes = s.fixesFor(ctx, p, st)
		}
		p.Message, p.Details = p.sentence(), slices.DeleteFunc(p.Details, func(detail string) bool { return detail == p.Problem })
	}
	d.problems = all
}

// exampleRank orders the objects whose finding can stand for a workload: a Pending Pod shows what
// happens, and a template shows what to change.
func exampleRank(st *Standing) int {
	switch {
	case st == nil:
		return 0
	case st.unfit != nil && st.isUnschedulable():
		return 3
	case st.Object == st.Workload.Object:
		return 2
	}
	return 1
}

// fixesFor completes the fixes of a finding with what is known about the whole workload.
func (s *scan) fixesFor(ctx context.Context, p *Problem, st *Standing) []fix.Fix {
	record := st.Workload
	switch {
	case len(p.Fixes) == 0:
		return nil
	case p.Cause != nil:
		return s.pendingFixes(ctx, st, p.Cause, p.Fixes)
	case p.Reason == JobBlocked && record.Object == st.Object && len(st.evaluation.verdict.Fixes) > 0:
		return st.evaluation.verdict.Fixes
	case p.Reason == ForeignPod && p.Fixes[0].Kind == fix.Recreate:
		return []fix.Fix{record.recreate(func(*Standing) bool { return true })}
	case p.Reason != JobBlocked && p.Fixes[0].Kind == fix.Recreate && record.Object.Kind != state.Pod.Kind:
		found := p.Fixes[0]
		found.Text, found.Command = "delete the Pending Pods", record.deleteCommand((*Standing).isUnschedulable)
		return []fix.Fix{found}
	}
	return append([]fix.Fix{record.withCommand(p.Fixes[0])}, p.Fixes[1:]...)
}
