package decisions

import (
	"context"
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file makes the decision that the API server replays for a Pod while the admission server is down. The input is a
// Sample, which is an existing Pod that stands for the next Pod of its owner.

// Decider makes decisions with the server's own mutation and validation.
type Decider struct {
	Options review.Options
	Labels  review.LabelSet // the derived labels that the server sets
}

// Decide returns what the server would do with the sample's next Pod under a policy, or the reason why
// that cannot be replayed. The Pod has no creator, so no exemption contributes to a decision.
func (d *Decider) Decide(ctx context.Context, namespace string, s *Sample, policies *policy.Snapshot, owners lineage.Getter) (*Decision, Reason) {
	reviewer := review.New(review.Files(owners), fixedPolicy{policies}, d.Options)
	request := &review.Request{Namespace: namespace, Pod: s.newPod(), Mode: policy.Deny, Now: time.Now()}
	request.Devices = func() []string { return s.Devices }

	// Mutate the Pod, and validate the result. The derived labels are only in the patch, so copy them to the Pod.
	mutation := reviewer.Mutate(ctx, request, d.Labels)
	labels := maps.Clone(mutation.Pod.Metadata.Labels)
	for _, op := range mutation.Patch {
		value, setsValue := op.Value.(string)
		if setsValue && slices.Contains(d.Labels, op.Key) {
			labels[op.Key] = value
		}
	}
	request.Pod = mutation.Pod
	request.Pod.Metadata.Labels = labels
	verdict := reviewer.Pod(ctx, request)

	// An exemption matters only to a Pod that the server would change or deny.
	affected := mutation.Injection != nil || !verdict.Admits()
	switch {
	case verdict.Reason == review.OwnerUnreadable:
		return nil, OwnerUnreadable
	case affected && s.mayBeExempt(request, policies):
		return nil, Exempt
	case !verdict.Admits():
		return nil, Denied
	case verdict.Reason == review.OwnerBroken: // a broken chain of owners gets no decision, even if the server admits it
		return nil, Denied
	}

	// Record what the mutation has changed. The Pod has one spread constraint of its own for each of SpreadKeys,
	// and the injected ones follow those.
	injectedSpread := request.Pod.Spec.TopologySpreadConstraints[len(s.input.SpreadKeys):]
	spec := request.Pod.Spec.PodSpec()
	spec.Tolerations = request.Pod.Spec.Tolerations
	maps.DeleteFunc(labels, func(key, _ string) bool {
		setByServer := key == affinityclass.WorkloadLabel || slices.Contains(d.Labels, key)
		return !setByServer
	})
	return &Decision{
		ID:        s.ID,
		Input:     s.input,
		After:     placementOf(&spec),
		AddLabels: labels,
		AddSpread: injectedSpread,
		Record:    request.Pod.Metadata.Annotations[affinityclass.InjectedAnnotation],
	}, ""
}

// mayBeExempt reports whether the server may leave the Pod alone because of its creator. An operator's
// account is not known, so any exempt user may be the creator, unless the existing Pod was injected.
func (s *Sample) mayBeExempt(request *review.Request, policies *policy.Snapshot) bool {
	creation := affinityclass.Creation{Namespace: request.Namespace, Labels: request.Pod.Metadata.Labels}

	var creators []string
	if ref := metav1.GetControllerOfNoCopy(&metav1.ObjectMeta{OwnerReferences: s.input.OwnerReferences}); ref != nil {
		creation.Controller = new(schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind).GroupKind())
		creators = review.Creators(*creation.Controller)
	}
	creatorIsKnown := creators != nil // only the accounts of built-in controllers are known
	if !creatorIsKnown && !s.injected {
		for _, exemption := range policies.Exemptions() {
			creators = append(creators, exemption.Spec().Usernames...)
		}
	}

	for _, creator := range creators {
		creation.Username = creator
		if _, exempt := policies.Exempt(creation, request.Now); exempt {
			return true
		}
	}
	return false
}

// fixedPolicy serves one snapshot, so that a decision and its published Settings agree.
type fixedPolicy struct{ snapshot *policy.Snapshot }

func (f fixedPolicy) Current(context.Context, string) (*policy.Snapshot, error) {
	return f.snapshot, nil
}

func (f fixedPolicy) Live(context.Context, string, []string) (*policy.Snapshot, error) {
	return f.snapshot, nil
}
