package audit

import (
	"cmp"
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/audit/internal/repair"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file chooses the changes that package repair tries for Pending Pods, and simulates each.

// trial simulates a changed workload.
type trial struct {
	*scan
	record *WorkloadRecord
	source *Standing // the template to change, or else the Pod
}

// pendingFixes returns the best change for a Pod or template that finds no node. If it needs a person,
// the result is fallback.
func (s *scan) pendingFixes(ctx context.Context, st *Standing, c *Cause, fallback []fix.Fix) []fix.Fix {
	if len(fallback) > 0 && fallback[0].Kind == fix.Inspect {
		return []fix.Fix{st.previewFix()}
	}
	t := &trial{scan: s, record: st.Workload, source: cmp.Or(st.Workload.template(), st)}
	if t.source.subject.needs == nil || s.scanner.state.Unread("", state.Node) != nil || st.unfit == nil && c.Kind != CauseVolume {
		return fallback
	}
	search := t.searchFor(st)
	var found []fix.Fix
	switch c.Kind {
	case CauseRollout:
		found = slices.Concat(t.allowUnavailable(ctx), search.RelaxInjectedSpread(ctx))
	case CauseTaint:
		found = search.Tolerate(ctx, c.Term)
	case CauseCordon:
		found = search.Uncordon()
	case CauseSpread:
		found = search.RelaxSpread(ctx, c.Term)
	case CauseAntiAffinity:
		found = search.RelaxInjectedSpread(ctx)
	case CauseVolume:
		found = slices.Concat(search.RelaxInjectedSpread(ctx), search.OtherClass(ctx))
	case CauseResource:
		if found = search.OtherClass(ctx); found == nil {
			found = search.ClassWithResource(corev1.ResourceName(c.Term))
		}
	case CauseSelector:
		found = search.ClassOrConstraint(ctx)
	}
	if len(found) == 0 || needsDecision(found[0].Kind) {
		return slices.Concat(found, fallback)
	}
	return found
}

// searchFor describes the workload of a Pod or template that finds no node.
func (f *trial) searchFor(failed *Standing) *repair.Search {
	own := podrequest.Pod(f.source.evaluation.request, nil).DeepCopy()
	affinityclass.RecordedInjection(own.Annotations).Revert(own)
	delete(own.Annotations, affinityclass.InjectedAnnotation)
	policies, record := f.scanner.state.Policy(), f.record
	namespace, _ := policies.Namespace(record.Object.Namespace)
	search := &repair.Search{
		Target: record.target(), Owner: record.Owner, Release: record.Release, Classes: record.Classes,
		Limit:     f.diagnosis.limitOf(failed.Object.Namespace, &failed.evaluation.verdict),
		Own:       own,
		Injection: failed.evaluation.next.Facts.Injection,
		Injects:   namespace.Inject && f.source.Reason != "" || f.source.Injected,
		HasClaims: len(failed.subject.claims) > 0,
		Nodes:     f.evaluator.nodes(), Policy: policies,
		Runs: f.runs, WithCommand: record.withCommand, ThenReplacePending: record.thenReplacePending,
	}
	if failed.unfit != nil {
		search.Pending = failed.unfit.pod
	}
	return search
}

// runs reports whether all replicas would be admitted and scheduled if they were created like pod.
func (f *trial) runs(ctx context.Context, pod *corev1.Pod) bool {
	request := *f.source.evaluation.request
	spec := &request.Pod.Spec
	request.Pod.Metadata.Annotations, spec.SchedulingGates = pod.Annotations, nil
	spec.Constraints, spec.Tolerations, spec.TopologySpreadConstraints = affinityclass.ConstraintsOf(&pod.Spec), pod.Spec.Tolerations, pod.Spec.TopologySpreadConstraints
	isDaemonSet := f.record.Object.key().GroupKind == daemonSetKind
	if isDaemonSet && request.Template != nil { // without a UID, it is injected as when it is applied
		request.Template = new(*request.Template)
		request.Template.Owner = new(*request.Template.Owner)
		request.Template.Owner.UID = ""
	}
	v := f.evaluator.verdictOnCreation(ctx, &request)
	if v.Wrong() && f.source.Reason != "" {
		return false
	}
	changed := *f.source
	changed.subject = new(*changed.subject)
	changed.subject.request = &request
	changed.evaluation, changed.replacement = &evaluation{request: &request, verdict: v, next: &v}, &changed
	changed.older = true // the running Pods no longer show the constraints of the template
	record := *f.record
	record.Standings = nil
	for _, st := range f.record.Standings {
		copied := *st
		copied.replacement, copied.older = &changed, true
		record.Standings = append(record.Standings, &copied)
	}
	plan := f.planRestart(&record, func(*Standing) bool { return true })
	if len(plan.replicas) == 0 { // an idle workload, or a DaemonSet, which needs at least one node
		plan = f.planIdle(&changed)
	}
	return f.succeeds(ctx, plan)
}

// allowUnavailable lets a Deployment delete an old Pod before its replacement runs.
func (f *trial) allowUnavailable(ctx context.Context) []fix.Fix {
	plan := f.planRestart(f.record, func(*Standing) bool { return true })
	if f.record.Object.key().GroupKind != deploymentKind || plan.strategy.MaxUnavailable > 0 {
		return nil
	}
	if plan.strategy.MaxUnavailable = 1; !f.succeeds(ctx, plan) {
		return nil
	}
	const field = "spec.strategy.rollingUpdate.maxUnavailable"
	return []fix.Fix{f.record.withCommand(fix.Fix{
		Kind: fix.Correct, Actor: fix.User, Text: "set " + field + " to 1, so that an old Pod stops first",
		Object: f.record.Object.fixObject(), Field: field, Patch: fix.MergePatch(map[string]any{field: 1}),
	})}
}
