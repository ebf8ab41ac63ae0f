package review

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/internal/pod/advise"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file evaluates Pods that have not been through admission, as in manifests and templates. The API
// server's admission plugins run first, then injection, then validation.

// Prediction is what admission would do with a new Pod.
type Prediction struct {
	// Result covers both the API server's admission plugins and the webhook.
	podmodel.Result
	// Verdict is the webhook's. It is zero if the webhook is not called, or an admission plugin rejects the Pod first.
	Verdict Verdict
	// PluginNotes are those of the Notes that are about the admission plugins.
	PluginNotes []string
}

// Predict modifies a new Pod as the API server and the mutating webhook would, and reports whether
// it would be created.
//
//   - template locates the Pod in its workload. It is nil for a standalone Pod.
//   - from supplies the objects that the API server's admission plugins read.
//   - evaluate returns the verdict on a request that has BeforeMutation set. It is nil if the webhooks are
//     not called for the Pod's namespace.
func Predict(pod *corev1.Pod, template *Template, from podmodel.Source, evaluate func(*Request) Verdict) Prediction {
	p := Prediction{Result: podmodel.Admit(pod, from)}
	p.PluginNotes = slices.Clone(p.Notes)

	if evaluate != nil && p.Rejected == "" {
		p.Verdict = evaluate(requestBeforeMutation(pod, template))
		p.Result = applyVerdict(p.Result, pod, &p.Verdict)
	}

	// Model the ExtendedResourceToleration plugin last, because injection may add the same tolerations.
	earlierNotes := len(p.Notes)
	p.AssumeTolerations(pod, from)
	p.PluginNotes = append(p.PluginNotes, p.Notes[earlierNotes:]...)
	return p
}

// applyVerdict injects the Pod, and returns the result of built-in admission with the verdict added.
func applyVerdict(result podmodel.Result, pod *corev1.Pod, v *Verdict) podmodel.Result {
	// Remove an earlier injection, if there is one, and apply the new one.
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
	case v.Kind == Unknown && v.Reason != RuntimeClassUnread: // podmodel.Admit has already reported the RuntimeClass
		result.Unread = append(result.Unread, UnreadVerdict)
		result.Notes = append(result.Notes, fmt.Sprintf("the affinity webhook's verdict is unknown (%s): %s", v.Reason, v.Message))
	case v.Kind == Warned:
		result.Notes = append(result.Notes, "the affinity webhook warns: "+v.Message)
	}
	return result
}

// requestBeforeMutation returns the request for a Pod that has passed built-in admission, and no webhook.
func requestBeforeMutation(pod *corev1.Pod, template *Template) *Request {
	req := &Request{Namespace: pod.Namespace, Template: template, BeforeMutation: true, defaulted: true}
	req.Devices = func() []string { return fixbuilder.DevicesOf(&pod.Spec) }
	req.Pod.Metadata = Metadata{
		Name: pod.Name, GenerateName: pod.GenerateName,
		Labels: pod.Labels, Annotations: pod.Annotations, OwnerReferences: pod.OwnerReferences,
	}

	req.Pod.Spec.Placement = decoded.PlacementOf(&pod.Spec)
	req.Pod.Spec.SetTies(&pod.Spec)
	if name := pod.Spec.RuntimeClassName; name != nil {
		req.Pod.Spec.RuntimeClassName = *name
	}
	return req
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
		req.DryRun = true
		req.UntrustedRecord = true
		req.Now = draft.Now
		return reviewer.previewTemplate(ctx, req)
	}).Result
}

// previewTemplate is Template, but returns a denial if the chart value reservedNodes would deny all Pods that the mode of
// their namespace admits. A DaemonSet loses only its Pods on the reserved nodes, and a gated Pod is denied later.
func (r *Reviewer) previewTemplate(ctx context.Context, req *Request) Verdict {
	o := r.templateOutcome(ctx, req)
	v := r.explainTemplate(ctx, o)
	if !v.Admits() || !v.HasViolation() || o.Pod.IsDaemonSetTemplate() || len(req.Pod.Spec.SchedulingGates) > 0 {
		return v
	}

	sent, decision := decide.PredictReservedNodes(o.Pod)
	if decision.Kind != Denied {
		return v
	}
	o = &advise.Outcome{Pod: sent, Decision: decision}
	return withDecision(advise.OnReservedNodes(o), o)
}
