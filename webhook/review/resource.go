package review

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/pod/advise"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// Resource evaluates the class annotation of an object that may own Pods, such as an operator's resource. It
// uses cached data, and never denies. If the class cannot be used, the verdict has the warning that a
// Deployment would get. Otherwise its Facts.Classes are those of the object's Pods.
func (r *Reviewer) Resource(ctx context.Context, object *lineage.Object) Verdict {
	// The constraints of the Pods are not known. Turn injection on, so that the advice does not ask the author to add
	// the constraints of the class.
	pods := r.pods // a copy, so the setting applies only to this call
	pods.Settings.Inject = true

	req := &Request{
		Namespace: object.Namespace, Mode: r.cachedMode(ctx, object.Namespace), BeforeMutation: true,
		Template: &Template{Owner: object, Path: "spec", SpecUnknown: true},
	}
	o := decideRequest(ctx, &pods, req, req.as(gather.PodTemplate), decideTemplate)
	v := withDecision(advise.OnResource(o), o)

	isUnusable := o.Pod.Unusable != nil || len(o.Pod.Forbidden) > 0 || decide.Contradictory(o.Pod.Compiled)
	if !isUnusable {
		return Verdict{Kind: Allowed, Reason: ClassPermitted, Facts: v.Facts}
	}
	return Verdict{Kind: Warned, Reason: v.Reason, Warnings: v.Warnings, Facts: Facts{Subject: v.Facts.Subject}}
}

// cachedMode returns the mode of a namespace, or deny if it is not known. The result may be stale, so it may only
// choose the text of a warning.
func (r *Reviewer) cachedMode(ctx context.Context, namespace string) Mode {
	policies, err := r.pods.Policies.Current(ctx, namespace)
	if err != nil {
		return policy.Deny
	}
	settings, _ := policies.Namespace(namespace)
	return settings.Mode
}
