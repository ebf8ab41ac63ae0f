package audit

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file handles existing Pods that differ from the Pods that would replace them, because their
// owner's template or the injected class has changed since.

func keyOf(object *lineage.Object) ownerKey {
	return ownerKey{object.GroupKind, object.Namespace, object.Name}
}

// topKey identifies the top-level owner in a verdict. It is zero if there is none.
func topKey(v *review.Verdict) ownerKey {
	if v.Facts.Top == nil {
		return ownerKey{}
	}
	return keyOf(v.Facts.Top.Object)
}

// violatesClass reports whether a verdict denies a Pod for its node constraints.
func violatesClass(kind review.Kind, reason review.Reason) bool {
	return kind == review.Denied && (reason == review.ContractBroken || reason == review.FenceBroken || reason == review.ClassReserved)
}

// templateVerdicts summarizes the verdicts on the current templates of each workload.
type templateVerdicts struct{ byOwner map[ownerKey]templateVerdict }

type templateVerdict struct {
	refused bool // some template is not admitted
	halted  bool // see Templates
	missing bool
}

func (r *templateVerdicts) add(t *Templates, v *review.Verdict) {
	if r.byOwner == nil {
		r.byOwner = map[ownerKey]templateVerdict{}
	}
	r.byOwner[t.key()] = templateVerdict{r.byOwner[t.key()].refused || !v.Admits(), t.halted, t.missing > 0}
}

// supersedes reports whether a denied Pod is merely outdated: its owner is rolling out a template that
// is admitted. An unscheduled Pod stays denied, because it can still be scheduled outside its class.
func (r *templateVerdicts) supersedes(owner ownerKey, node string, kind review.Kind, reason review.Reason) bool {
	template, known := r.byOwner[owner]
	return known && !template.refused && !template.halted && node != "" && violatesClass(kind, reason)
}

// repeatsController reports whether the verdict on a controlled workload adds nothing to that on its
// top-level owner.
func (r *templateVerdicts) repeatsController(t *Templates, v *review.Verdict) bool {
	return t.controlled && (v.Admits() || t.Owner.Object.GroupKind != jobKind && r.byOwner[topKey(v)].refused)
}

// allowOutdated turns the denial of an outdated Pod into the verdict on its replacement.
func allowOutdated(v *review.Verdict) {
	*v = review.Verdict{Kind: review.Allowed, Reason: review.ContractKept, Facts: v.Facts}
}

// Supersede reads the top-level owner of an existing Pod that was denied. If the owner is rolling out
// a template that is admitted, it changes the verdict to Allowed, as an Audit does, and returns true.
func (e *Evaluator) Supersede(ctx context.Context, pod *Pod, v *review.Verdict) bool {
	top := topKey(v)
	if !violatesClass(v.Kind, v.Reason) || !e.producesPods(top.GroupKind) {
		return false
	}
	document, _ := e.Objects().Get(ctx, top.GroupKind, top.namespace, top.name) // without the owner, the denial stands
	if document == nil {
		return false
	}
	t, verdicts := e.Templates(document), templateVerdicts{}
	requests, _ := t.Requests()
	for _, request := range requests {
		verdicts.add(t, new(e.Verdict(ctx, request)))
	}
	if !verdicts.supersedes(top, pod.Node, v.Kind, v.Reason) {
		return false
	}
	allowOutdated(v)
	return true
}

// PredatesInjection reports whether an existing Pod lacks a class that its replacement would get by
// injection.
func (e *Evaluator) PredatesInjection(pod *review.Pod, v *review.Verdict) bool {
	if v.Facts.Injection == nil {
		return false
	}
	for _, name := range v.Facts.Classes {
		if class, err := e.state.Policy().Class(name); err == nil && len(class.Check(pod.Spec.Constraints)) > 0 {
			return true
		}
	}
	return false
}

// withoutPastInjection returns the request for an existing Pod with its original constraints, or nil
// if the Pod was never injected. The annotation is not trusted, so a caller may use the result only to
// make a verdict worse.
func withoutPastInjection(request *review.Request) *review.Request {
	past := affinityclass.RecordedInjection(request.Pod.Metadata.Annotations)
	if !request.Stored || past == nil {
		return nil
	}
	original := *request
	spec := &original.Pod.Spec
	pod := &corev1.Pod{Spec: spec.PodSpec()}
	pod.Spec.Tolerations = spec.Tolerations
	past.Revert(pod)
	spec.Constraints, spec.Tolerations = affinityclass.ConstraintsOf(&pod.Spec), pod.Spec.Tolerations
	return &original
}
