package review

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// This file keeps Pods off the nodes of the exclusive classes that their namespace is not allowed.

// reservedClasses returns the exclusive classes whose nodes the Pod's namespace may not use.
func (p *podReview) reservedClasses(policies *policy.Snapshot) (reserved []*affinityclass.Class) {
	if p.options.Class != "" { // no allow-list is consulted
		return nil
	}
	for _, class := range policies.Exclusive() {
		if !p.tenancy.Entitles(class.Name()) {
			reserved = append(reserved, class)
		}
	}
	return reserved
}

// checkExclusive returns a violation for each exclusive class whose nodes the Pod could reach with
// these tolerations. checkPinnedNode covers a Pod that names its node.
func (p *podReview) checkExclusive(policies *policy.Snapshot, tolerations []corev1.Toleration) (intrusions []affinityclass.Violation) {
	for _, class := range p.reservedClasses(policies) {
		if slices.Contains(p.forbidden, class.Name()) {
			continue // naming it is the violation
		}
		if violation, ok := p.constraints.Intrudes(class, tolerations); ok {
			intrusions = append(intrusions, violation)
		}
	}
	return intrusions
}

// checkEntitlement returns a violation for each exclusive class that the Pod names without being
// entitled to it. A release's class counts only if the Pod violates it, for lack of an injection.
func (p *podReview) checkEntitlement(escaped []*affinityclass.Class) (intrusions []affinityclass.Violation) {
	for _, name := range p.classes {
		inRelease := slices.ContainsFunc(escaped, func(class *affinityclass.Class) bool { return class.Name() == name && !p.mayUse(class) })
		if p.tenancy.Allows(name) && (inRelease || slices.Contains(p.forbidden, name)) {
			intrusions = append(intrusions, affinityclass.Violation{Class: name, Field: classField, Message: "its nodes are reserved"})
		}
	}
	return intrusions
}

// addedTolerations returns the tolerations that an update adds to a Pod. A change of
// tolerationSeconds adds none.
func addedTolerations(pod, old *Pod) (added []corev1.Toleration) {
	had := map[corev1.Toleration]bool{}
	for _, toleration := range old.Spec.Tolerations {
		toleration.TolerationSeconds = nil
		had[toleration] = true
	}
	for _, toleration := range pod.Spec.Tolerations {
		if toleration.TolerationSeconds = nil; !had[toleration] {
			added = append(added, toleration)
		}
	}
	return added
}

// evaluateAddedTolerations checks the tolerations that an update adds against the exclusive classes.
// Exemptions do not apply, because they cover the creator of a Pod.
func (r *Reviewer) evaluateAddedTolerations(ctx context.Context, req *Request, added []corev1.Toleration) Verdict {
	update := *req
	update.Stored = true
	p := &podReview{request: &update, options: &r.options}
	evaluate := func(policies *policy.Snapshot, err error) Verdict {
		if err != nil {
			return p.policyUnread(err)
		}
		p.tenancy, p.constraints = policies.Tenancy(req.Namespace), affinityclass.Ask(req.Pod.Spec.Constraints)
		intrusions := p.checkExclusive(policies, added)
		if len(intrusions) == 0 {
			return Verdict{Kind: NotGoverned, Reason: Unchanged}
		}
		p.action = p.fenceAction()
		return p.violated(ClassReserved, intrusions, policies, (*adviser).explainAddedToleration)
	}
	v := evaluate(r.policies.Current(ctx, req.Namespace))
	if v.Kind == Denied {
		v = evaluate(r.policies.Live(ctx, req.Namespace, nil))
	}
	return r.tolerate(ctx, p, v, nil, nil)
}
