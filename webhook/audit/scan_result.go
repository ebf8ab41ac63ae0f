package audit

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/advise"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file copies the results of the stages into the public types. It decides nothing.

var outcomes = map[diagnose.Outcome]Outcome{
	diagnose.OutcomeRuns: OutcomeRuns, diagnose.OutcomeUnknown: OutcomeUnknown, diagnose.OutcomePending: OutcomePending, diagnose.OutcomeDenied: OutcomeDenied,
}

func newScan(found *stages) *Scan {
	s := &Scan{}
	for _, u := range found.unread() {
		s.Unread = append(s.Unread, u.Err)
	}
	problems := map[*advise.Finding]*Problem{}
	for _, f := range found.advice.Findings {
		p := newProblem(f)
		problems[f] = &p
		if f.Severity == diagnose.Note {
			s.Notes = append(s.Notes, p)
		} else {
			s.Problems = append(s.Problems, p)
		}
	}
	records := map[*admit.Workload]*WorkloadRecord{}
	for _, w := range found.admitted.Workloads {
		summary := found.diagnosis.Summaries[w]
		record := &WorkloadRecord{
			Object: w.Object, Owner: w.Owner, Release: w.Release, Classes: w.Classes,
			Conclusion: conclusionOf(found, w), Outcome: outcomes[summary.Conclusion.Outcome],
			Observed: Observed{Pods: w.Pods, Missing: w.Missing, Pending: w.Pending, Gated: w.Gated, Idle: w.Idle, Denial: summary.Denial},
			workload: w, advice: found.advice,
		}
		for _, f := range found.advice.ByWorkload[w] {
			record.Problems = append(record.Problems, problems[f])
		}
		records[w], s.Workloads = record, append(s.Workloads, record)
	}
	for _, it := range found.admitted.Items {
		if it.Redundant {
			continue
		}
		record := records[it.Workload]
		st := &Standing{
			Object: it.Object, Path: it.Path(), Node: it.Node, Stand: standOf(it.Effect, it.Review.Verdict), Source: SourceOf(it.Review.Verdict),
			Outdated: it.Outdated, Stranded: found.diagnosis.IsStranded(it), Missing: it.Missing(), Idle: it.IsIdle(), Gated: it.Gated,
			Workload: record, item: it,
		}
		st.Outside = it.Outside
		if it.IsUnschedulable() {
			st.Unschedulable = it.Unschedulable
			record.Observed.Unschedulable = cmp.Or(record.Observed.Unschedulable, it.Unschedulable)
		}
		s.Standings, record.Standings = append(s.Standings, st), append(record.Standings, st)
	}
	for _, record := range s.Workloads {
		record.setFindings(found.diagnosis.Summaries[record.workload])
	}
	return s
}

func standOf(e *admit.Effect, v *review.Verdict) Stand {
	return Stand{Verdict: e.Kind, Reason: e.Reason, Code: e.Code, Message: e.Message, Injected: e.Injected, Class: v.Facts.Class(), Release: v.Facts.Release}
}

func (r *WorkloadRecord) setFindings(summary *diagnose.Summary) {
	standingOf := func(it *admit.Item) *Standing { return r.Standings[slices.Index(r.workload.Items, it)] }
	if summary.Worst != nil {
		r.Worst = standingOf(summary.Worst)
	}
	addVerdict := func(f *diagnose.Finding) {
		if f != nil {
			p := newProblem(&advise.Finding{Finding: f, Advice: r.advice.OnItem(f.Item)})
			p.Standing = standingOf(f.Item)
			r.Findings = append(r.Findings, &p)
		}
	}
	addVerdict(summary.Denied)
	for _, p := range r.Problems {
		if p.Workload == r.Object {
			r.Findings = append(r.Findings, p)
		}
	}
	addVerdict(summary.Tolerated)
	addVerdict(summary.Outside)
	slices.SortStableFunc(r.Findings, func(a, b *Problem) int { return b.Severity.rank() - a.Severity.rank() })
}

func newProblem(f *advise.Finding) Problem {
	p := Problem{
		Reason: f.Reason, Severity: severities[f.Severity], Message: f.Advice.Sentence(), Advice: Advice(f.Advice), Details: f.Details,
		Objects: f.Objects, Workload: f.Workload, release: f.Group.Release, private: f.Private,
		conclusion: newConclusion(f.Finding, f.Advice),
	}
	if c := f.Cause; c != nil {
		p.Cause = &Cause{Kind: CauseKind(c.Kind), Term: c.Term, Detail: c.Detail, Classes: c.Classes, Fence: c.Fence, Rivals: c.Rivals}
	}
	if f.Release != nil {
		p.PreviousClasses = f.Release.Previous
	}
	return p
}

func conclusionOf(found *stages, w *admit.Workload) Conclusion {
	decided := found.diagnosis.Summaries[w].Conclusion
	if decided.Finding == nil {
		return Conclusion{Result: ResultRuns}
	}

	c := newConclusion(decided.Finding, found.advice.OnConclusion(found.diagnosis, w))
	c.Severity = severities[decided.Severity]
	return c
}

func newConclusion(f *diagnose.Finding, advice advise.Advice) Conclusion {
	return Conclusion{
		Result:   Result(f.Result()),
		Reason:   f.SpecificReason(),
		Severity: severities[f.Severity],
		ByPolicy: f.ByPolicy(),
		Observed: f.IsObserved(),
		Pods:     f.PendingPods(),
		Err:      f.Err,
		Advice:   Advice(advice),
	}
}
