package audit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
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
			if p.Severity.rank() > one.Severity.rank() {
				one.Severity = p.Severity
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
	case p.Reason == ForeignPod && p.Fixes[0].Kind != fix.TaintNodes:
		return record.intruderFixes(p.Fixes)
	case p.Reason == NotSpread, p.Reason == TemplateOutdated:
		return p.Fixes
	case p.Reason != JobBlocked && p.Fixes[0].Kind == fix.Recreate && record.Object.Kind != state.Pod.Kind:
		found := p.Fixes[0]
		found.Text, found.Command = "delete the Pending Pods", record.deleteCommand((*Standing).isUnschedulable)
		return []fix.Fix{found}
	}
	return append([]fix.Fix{record.withCommand(p.Fixes[0])}, p.Fixes[1:]...)
}

// addMissingPods reports a workload whose controller says that it cannot create Pods, although the policy
// admits them.
func (s *scan) addMissingPods(record *WorkloadRecord) {
	var message string
	for _, t := range record.workloads {
		if event := s.scanner.failures[Object{Kind: t.Owner.Object.Kind, Namespace: record.Object.Namespace, Name: t.Owner.Object.Name}]; event != nil && t.status.Missing > 0 {
			message = cmp.Or(message, event.Message)
		}
		message = cmp.Or(t.status.CreateFailure, message)
	}
	if message == "" || record.Outcome == OutcomeUnknown && record.Worst.Verdict == review.Unknown {
		return
	}
	cause := "its class is not the cause"
	if strings.Contains(message, ".affinity.cozystack.io") { // the API server names the webhook that failed
		cause = "its template passes now"
	}
	lacks := (&Workload{Missing: record.Observed.Missing}).Lacks()
	advice := advise(fmt.Sprintf("it %s, and %s. Its controller reports: %s", lacks, cause, message))
	s.diagnosis.add(groupOf(record.Object.Namespace, &record.Worst.evaluation.verdict), PodsMissing, advice, record.Object).Workload = record.Object
}

// addNotSpread reports a workload whose Pods run inside their class, but predate its topology spread and
// exceed its maxSkew. Pods with volumes are left out, because a restart would not move them.
func (s *scan) addNotSpread(record *WorkloadRecord) {
	var pods []*Standing
	for _, st := range record.Standings {
		if st.Outside || len(st.subject.claims) > 0 || st.unfit != nil {
			return
		}
		if st.Node != "" {
			pods = append(pods, st)
		}
	}
	if len(pods) < 2 {
		return
	}
	first := pods[0]
	injection := first.evaluation.next.Facts.Injection
	if injection == nil || first.Reason == "" {
		return
	}
	limit := s.diagnosis.limitOf(record.Object.Namespace, &first.evaluation.verdict)
	for _, wanted := range injection.TopologySpread {
		lacks := func(st *Standing) bool {
			return !slices.ContainsFunc(st.subject.request.Pod.Spec.TopologySpreadConstraints, func(c corev1.TopologySpreadConstraint) bool { return c.TopologyKey == wanted.TopologyKey })
		}
		if !limit.SpreadsOver(wanted.TopologyKey) || !slices.ContainsFunc(pods, lacks) {
			continue
		}
		if skew := s.skewOf(pods, wanted.TopologyKey); skew > int(wanted.MaxSkew) {
			problem := fmt.Sprintf("its Pods were created before %s spread them over %s: their skew is %d, and maxSkew is %d", limit, wanted.TopologyKey, skew, wanted.MaxSkew)
			s.diagnosis.add(groupOf(record.Object.Namespace, &first.evaluation.verdict), NotSpread, advise(problem, record.recreate(lacks)), first.Object)
			return
		}
	}
}

// skewOf returns the difference between the numbers of Pods in the fullest and the emptiest domain that
// their replacements could use.
func (s *scan) skewOf(pods []*Standing, key string) int {
	counts := map[string]int{}
	next := s.newPod(replica{of: pods[0]}, withPolicy)
	required := nodeaffinity.GetRequiredNodeAffinity(next)
	for _, node := range s.evaluator.nodes() {
		if domain, labelled := node.Labels[key]; labelled && constraints.NodeAccepts(node, next.Spec.Tolerations, required) {
			counts[domain] = 0
		}
	}
	for _, st := range pods {
		if node := nodeNamed(s.scanner.state, st.Node); node != nil {
			counts[node.Labels[key]]++
		}
	}
	if len(counts) == 0 {
		return 0
	}
	all := slices.Collect(maps.Values(counts))
	return slices.Max(all) - slices.Min(all)
}
