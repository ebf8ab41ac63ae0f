package scan

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
)

// This file joins the results of the stages into one record for each workload, Pod and finding:
//
//	admit.Workload  WorkloadRecord  one workload
//	admit.Item      ObjectResult    one of its Pods or Pod templates
//	advise.Entry    Problem         one fault, with its cause and fixes

// newScan builds the result of a scan. It creates the Problems first, then a record for each workload, and
// then the Results. setFindings comes last, because it reads all of those.
func newScan(results *stageResults) *Scan {
	s := &Scan{admitted: results.admitted, diagnosis: results.diagnosis, lookups: results.lookups}
	for _, u := range results.unread() {
		s.Unread = append(s.Unread, u.Err)
	}

	problems := map[*advise.Entry]*Problem{}
	for _, f := range results.advice.Entries {
		p := newProblem(f)
		problems[f] = &p
		if f.Severity == diagnose.Note {
			s.Notes = append(s.Notes, p)
		} else {
			s.Problems = append(s.Problems, p)
		}
	}

	records := map[*admit.Workload]*WorkloadRecord{}
	for _, w := range results.admitted.Workloads {
		record := newRecord(results, w)
		for _, f := range results.advice.ByWorkload[w] {
			record.Problems = append(record.Problems, problems[f])
		}
		if results.diagnosis.IsExplained(w) {
			record.Conversions = advise.Convert(results.diagnosis, results.trials, w)
		}
		records[w] = record
		s.Workloads = append(s.Workloads, record)
	}

	for _, it := range results.admitted.Items {
		if it.Redundant { // a template that adds nothing to that of its controller
			continue
		}

		record := records[it.Workload]
		st := newObjectResult(results, it, record)
		record.Observed.Unschedulable = cmp.Or(record.Observed.Unschedulable, st.Unschedulable) // the first one stays
		record.Results = append(record.Results, st)
		s.Results = append(s.Results, st)
	}

	for _, record := range s.Workloads {
		record.setFindings(results.diagnosis.Summaries[record.workload])
	}
	return s
}

// newRecord returns the record of a workload, without its Results, Problems and Findings.
func newRecord(results *stageResults, w *admit.Workload) *WorkloadRecord {
	summary := results.diagnosis.Summaries[w]

	isFinished := !w.HasPods() && len(w.Templates()) == 1 && w.Templates()[0].IsFinished()

	// The conclusion comes from the one finding that the diagnose stage has chosen as decisive. A workload without such a
	// finding runs.
	conclusion := Conclusion{Result: diagnose.ResultRuns, Finished: isFinished}
	if decided := summary.Conclusion; decided.Finding != nil {
		conclusion = newConclusion(decided.Finding, results.advice.OnConclusion(results.diagnosis, w))
		conclusion.Severity = decided.Severity
	}

	return &WorkloadRecord{
		Object:     w.Object,
		Owner:      w.Owner,
		Release:    w.Release,
		Classes:    w.Classes,
		Observed:   Observed{Pods: len(w.Pods()), Missing: w.Missing, Pending: w.Pending, Gated: w.Gated, Idle: w.Idle, Denial: summary.Denial},
		Conclusion: conclusion,
		Outcome:    summary.Conclusion.Outcome,
		workload:   w,
		advice:     results.advice,
	}
}

// newObjectResult returns the result for one Pod or template.
func newObjectResult(results *stageResults, it *admit.Item, record *WorkloadRecord) *ObjectResult {
	v := it.Review.Verdict
	st := &ObjectResult{
		Object: it.Object,
		Path:   it.Path(),
		Node:   it.Node,
		Assessment: compare.Assessment{
			Verdict:  it.Verdict,
			Reason:   it.Reason,
			Code:     it.Code,
			Class:    v.Facts.Class(),
			Outside:  it.Outside,
			Message:  it.Message,
			Injected: it.Injected,
			Release:  v.Facts.Release,
		},
		Source:   admit.SourceOf(v),
		Outdated: it.Outdated,
		Missing:  it.Missing(),
		Gated:    it.Gated,
		Workload: record,
		item:     it,
	}
	st.hasNode = results.admitted.Cluster.Node(it.Node) != nil
	st.preferred = countPreferredDefault(results.admitted.Cluster, it)
	if it.IsUnschedulable() {
		st.Unschedulable = it.Unschedulable
	}
	return st
}

// setFindings sets Worst and Findings. The Results and Problems must be complete.
//
// Findings has the record's Problems that are about the workload itself, and up to three more that its verdicts show.
func (r *WorkloadRecord) setFindings(summary *diagnose.Summary) {
	resultOf := func(it *admit.Item) *ObjectResult {
		return r.Results[slices.IndexFunc(r.Results, func(s *ObjectResult) bool { return s.item == it })]
	}
	if summary.Worst != nil {
		r.Worst = resultOf(summary.Worst)
	}

	addVerdict := func(f *diagnose.Finding) {
		if f != nil {
			p := newProblem(&advise.Entry{Finding: f, Advice: r.advice.OnItem(f.Item)})
			p.Evaluated = resultOf(f.Item)
			r.Findings = append(r.Findings, &p)
		}
	}

	// The sort is stable, so this order decides among findings of the same severity.
	addVerdict(summary.Denied)
	for _, p := range r.Problems {
		if p.Workload == r.Object { // otherwise the problem is about its release
			r.Findings = append(r.Findings, p)
		}
	}
	addVerdict(summary.Tolerated)
	addVerdict(summary.Outside)
	slices.SortStableFunc(r.Findings, func(a, b *Problem) int { return diagnose.CompareSeverities(a.Severity, b.Severity) })
}

func newProblem(f *advise.Entry) Problem {
	p := Problem{
		Reason:     f.Reason,
		Message:    advise.Sentence(f.Advice),
		Objects:    f.Objects,
		Advice:     f.Advice,
		Details:    f.Details,
		Workload:   f.Workload,
		Severity:   f.Severity,
		release:    f.Group.Release,
		Cause:      f.Cause,
		private:    f.Private,
		conclusion: newConclusion(f.Finding, f.Advice),
	}
	if f.Release != nil {
		p.PreviousClasses = f.Release.Previous
	}
	return p
}

func newConclusion(f *diagnose.Finding, advice advise.Advice) Conclusion {
	return Conclusion{
		Result:   f.Result(),
		Reason:   f.SpecificReason(),
		Severity: f.Severity,
		ByPolicy: f.ByPolicy(),
		Observed: f.IsObserved(),
		Pods:     f.PendingPods(),
		Err:      f.Err,
		Advice:   advice,
	}
}
