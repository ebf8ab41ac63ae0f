package review

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/webhook/internal/advise"
	"github.com/cozystack/affinityclass/webhook/internal/decide"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/internal/gather"
	"github.com/cozystack/affinityclass/webhook/internal/inject"
)

// This file evaluates Pods that have not been through admission, as in manifests and templates. The API
// server's admission plugins run first, then injection, then validation.

// evaluator applies the placement rules to a description.
type evaluator func(*gather.Description) *advise.Outcome

// asSubmitted evaluates the Pod as it is.
func asSubmitted(d *gather.Description) *advise.Outcome {
	return &advise.Outcome{Pod: d, Decision: decide.Pod(d)}
}

// afterInjection evaluates the Pod as the mutating webhook would leave it.
func afterInjection(d *gather.Description) *advise.Outcome {
	injected, plan := inject.Simulate(d)
	return &advise.Outcome{Pod: injected, Plan: plan, Decision: decide.Pod(injected)}
}

// steps is decidePod or decideTemplate.
type steps func(*gather.Reads, *gather.Request, evaluator) *advise.Outcome

// decideRequest runs the steps on pod, which was made from req. If req is BeforeMutation, it first applies
// what the API server and the mutating webhook would.
func decideRequest(ctx context.Context, g *gather.Gatherer, req *Request, pod *gather.Request, run steps) *advise.Outcome {
	reads := g.Begin(ctx, pod.Namespace)
	switch {
	case !req.BeforeMutation:
		return run(reads, pod, asSubmitted)
	case req.Stored || pod.Pod.Spec.RuntimeClassName == "":
		return run(reads, pod, afterInjection)
	}
	pod = g.MergeRuntimeClass(pod)
	o := run(reads, pod, afterInjection)
	var worstCase *decide.Decision
	if decide.NeedsWorstCase(o.Pod, &o.Decision) {
		worstCase = &run(g.Begin(ctx, pod.Namespace), gather.ToleratingAll(pod), afterInjection).Decision
	}
	o.Decision = decide.RuntimeClass(o.Pod, o.Decision, worstCase, o.Plan.Added != nil)
	return o
}

// Predict modifies a new Pod as the API server and the mutating webhook would, and reports whether
// it would be created. template locates the Pod in its workload, and is nil for a Pod of its own.
// evaluate returns the verdict on a request that is BeforeMutation. It is nil if the webhooks are
// not called for the Pod's namespace.
func Predict(pod *corev1.Pod, template *Template, from podmodel.Source, evaluate func(*Request) Verdict) podmodel.Result {
	result := podmodel.Admit(pod, from)
	if evaluate != nil && result.Rejected == "" {
		result = applyWebhooks(result, pod, template, evaluate)
	}
	result.AssumeTolerations(pod, from)
	return result
}

// applyWebhooks injects the Pod, and returns the result of built-in admission with the verdict added.
func applyWebhooks(result podmodel.Result, pod *corev1.Pod, template *Template, evaluate func(*Request) Verdict) podmodel.Result {
	req := &Request{Namespace: pod.Namespace, Template: template, BeforeMutation: true, defaulted: true}
	req.Pod.Metadata = Metadata{Name: pod.Name, GenerateName: pod.GenerateName, Labels: pod.Labels, Annotations: pod.Annotations, OwnerReferences: pod.OwnerReferences}
	req.Pod.Spec = Spec{
		Constraints: affinityclass.ConstraintsOf(&pod.Spec), NodeName: pod.Spec.NodeName, Tolerations: pod.Spec.Tolerations,
		SchedulingGates: pod.Spec.SchedulingGates, TopologySpreadConstraints: pod.Spec.TopologySpreadConstraints,
	}
	decoded.SetTies(&req.Pod.Spec, &pod.Spec)
	req.Devices = func() []string { return fixbuilder.DevicesOf(&pod.Spec) }
	if name := pod.Spec.RuntimeClassName; name != nil {
		req.Pod.Spec.RuntimeClassName = *name
	}
	v := evaluate(req)
	v.Facts.Reverted.Revert(pod)
	if injection := v.Facts.Injection; injection != nil {
		injection.Apply(pod)
		for _, class := range injection.Classes {
			result.Notes = append(result.Notes, fmt.Sprintf("AffinityClass %s is injected", class))
		}
	}
	switch {
	case v.Kind == Denied:
		result.Rejected = fmt.Sprintf("the affinity webhook denies it (%s): %s", v.Reason, v.Message)
	case v.Kind == Unknown && v.Reason != RuntimeClassUnread: // Admit has named the RuntimeClass
		result.Unread = append(result.Unread, UnreadVerdict)
		result.Notes = append(result.Notes, fmt.Sprintf("the affinity webhook's verdict is unknown (%s): %s", v.Reason, v.Message))
	case v.Kind == Warned:
		result.Notes = append(result.Notes, "the affinity webhook warns: "+v.Message)
	}
	return result
}

// UnreadVerdict is the entry in podmodel.Result.Unread for a Pod whose verdict is Unknown.
const UnreadVerdict = "affinity policy"

// predictDraft applies admission and injection to a Pod of a preview's workload, from cached data.
func predictDraft(g gather.Gatherer, draft *Draft, template *Template, pod *corev1.Pod) podmodel.Result {
	ctx := wait.ContextForChannel(draft.Done)
	g.State = nil // the preview itself reports on binary affinity
	reviewer := &Reviewer{pods: g}
	return Predict(pod, template, g.Admission, func(req *Request) Verdict {
		if policies, err := g.Policies.Current(ctx, draft.Namespace); err == nil {
			namespace, _ := policies.Namespace(draft.Namespace)
			req.Mode = namespace.Mode
		}
		req.DryRun, req.Now = true, draft.Now
		return reviewer.Template(ctx, req)
	})
}
