package audit

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/webhook/review"
)

// evaluateWorkloads evaluates the deferred Pods, and then the Pod templates of workloads and operator
// resources. A denied Pod is never stored, so only its template shows the problem.
func (a *Audit) evaluateWorkloads(ctx context.Context, objects Objects, namespace string) error {
	if err := a.evaluatePods(ctx, a.deferred); err != nil { // all neighbours are known by now
		return err
	}
	a.deferred = nil
	for _, kind := range a.evaluator.WorkloadKinds() {
		if kind == replicaSetKind && !a.rolling && a.evaluator.options.Owners.allControlledBy(kind, deploymentKind) {
			continue // they repeat the templates of their Deployments, and listing them is expensive
		}
		err := objects.List(ctx, kind, namespace, func(d *manifest.Document) error {
			return a.evaluateWorkload(ctx, a.evaluator.Templates(d))
		})
		if apierrors.IsForbidden(err) {
			a.diagnosis.partial = true
			a.NoteUnread(namespace, fmt.Sprintf("cannot determine which %s are missing Pods because of denials: %v", state.Resource(kind), err))
		} else if err != nil {
			return err
		}
	}
	return nil
}

// WorkloadKinds returns the kinds that create Pods. ReplicaSets and Jobs come last, after the kinds
// that usually control them.
func (k *Kinds) WorkloadKinds() []schema.GroupKind {
	last := []schema.GroupKind{replicaSetKind, jobKind}
	first := slices.DeleteFunc(workload.BuiltInKinds(), func(kind schema.GroupKind) bool { return slices.Contains(last, kind) })
	return slices.Concat(first, k.Custom.Kinds(), last)
}

// evaluateWorkload reports a workload whose missing or future Pods would not be admitted. Pods that
// are missing for other reasons are not reported.
func (a *Audit) evaluateWorkload(ctx context.Context, t *Templates) error {
	owner := t.Owner.Object
	a.rolling = a.rolling || t.rolling
	if a.evaluator.Never(owner.Namespace) {
		a.diagnosis.AddTemplate(ctx, t, &review.Verdict{Kind: review.NotGoverned})
		return nil
	}
	requests, err := t.Requests()
	if err != nil {
		a.diagnosis.partial = true
		a.NoteUnread(owner.Namespace, fmt.Sprintf("cannot determine whether the Pods of %s would be denied: %v", owner, err))
		return nil
	}
	a.diagnosis.AddControlled(ctx, t)
	for _, request := range requests {
		if err := a.reserveMemory(&request.Pod, t.claims); err != nil {
			return err
		}
		v := a.evaluator.Verdict(ctx, request)
		a.diagnosis.AddTemplate(ctx, t, &v)
		a.templates.add(t, &v)
		if !v.Admits() && !a.isReported(t, &v) {
			a.summary.Missing += max(1, t.missing)
			group := a.groupFor(groupOf(owner.Namespace, &v))
			group.Workloads = append(group.Workloads, Workload{
				Kind: owner.Kind, Name: owner.Name, Missing: t.missing, Verdict: v.Kind, Reason: v.Reason, Code: v.Code,
				Message: v.Message, Violations: append([]affinityclass.Violation{}, v.Violations...),
			})
		}
	}
	return nil
}

// isReported reports whether a template that is not admitted needs no entry of its own, because its
// Pods or its controller already show the problem, or because it wants no Pods.
func (a *Audit) isReported(t *Templates, v *review.Verdict) bool {
	top := t.key()
	if v.Facts.Top != nil {
		top = keyOf(v.Facts.Top.Object)
	}
	switch kind := t.Owner.Object.GroupKind; {
	case kind == replicaSetKind && t.controlled:
		return a.templates.repeatsController(t, v) && a.templates.byOwner[top].missing
	case t.missing > 0:
		return false
	case v.Kind == review.Unknown && v.Reason != review.RuntimeClassUnread && workload.Path(kind) != "" && kind.Kind != "CronJob":
		return true // it has all its Pods, and their verdicts are unknown for the same reason
	}
	return t.idle || a.deniedOwners[top]
}

// dropOutdatedFindings counts the outdated Pods as allowed and removes their findings. It keeps the
// finding for a Pod that runs outside its class.
func (a *Audit) dropOutdatedFindings() {
	count := 0
	for _, group := range a.groups {
		for i := range group.Findings {
			f := &group.Findings[i]
			if a.templates.supersedes(f.owner, f.Node, f.Verdict, f.Reason) {
				f.Verdict, f.Reason, f.Code, f.Message, f.Violations, f.Outdated = review.Allowed, review.ContractKept, 0, "", f.Violations[:0], true
				count++
			}
		}
		group.Findings = slices.DeleteFunc(group.Findings, func(f Finding) bool { return f.Outdated && f.Message == "" && !f.Outside })
	}
	if count > 0 {
		a.summary.Denied, a.summary.Allowed = a.summary.Denied-count, a.summary.Allowed+count
		a.Note(fmt.Sprintf("%d Pods were created from an older template; their replacements will satisfy their class", count))
	}
}
