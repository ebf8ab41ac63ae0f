package audit

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file models the webhook entries of reservedNodes and platformNamespaces.all.

// applyClusterSettings revises the verdict that a Pod has in the mode of its namespace.
func (e *Evaluator) applyClusterSettings(ctx context.Context, request *review.Request, v review.Verdict) review.Verdict {
	mode, governed := e.Mode(request.Namespace)
	namespace, _ := e.state.Policy().Namespace(request.Namespace)
	isNodeAgent := podrequest.IsNodeAgent(request)
	skipped := review.Verdict{Kind: review.NotGoverned, Reason: review.NodeAgent, Facts: review.Facts{Subject: v.Facts.Subject, Release: v.Facts.Release}}

	if isNodeAgent && namespace.Unlabelled && e.options.Mode == "" {
		if v.Reason == review.ContractKept && request.Template != nil {
			return v // a class that the DaemonSet names still reaches its template
		}
		if v.Reason == review.ClassNotFound || v.Reason == review.ClassMalformed {
			skipped.Warnings = []string{v.Problem}
		}
		return skipped
	}
	if !e.reservesNodes(request.Namespace) || governed && mode == policy.Deny {
		return v
	}

	reserved := skipped
	if !isNodeAgent {
		reserved = e.reservedNodesVerdict(ctx, request, &v, governed)
	}
	switch {
	case governed && rankOf(&reserved) > rankOf(&v):
		facts := &reserved.Facts
		facts.Classes, facts.Sources = v.Facts.Classes, v.Facts.Sources
		facts.Reverted, facts.Injection, facts.InjectionPatch = v.Facts.Reverted, v.Facts.Injection, v.Facts.InjectionPatch
		return reserved
	case governed:
		return v
	case reserved.Wrong() || len(v.Facts.Classes) == 0 && v.Reason == review.ClassReserved:
		return reserved // v only says what governing the namespace would do
	}
	return v
}

// reservesNodes reports whether reservedNodes is known to apply to a namespace that is not in deny mode.
func (e *Evaluator) reservesNodes(namespace string) bool {
	scope := e.state.Options().Scope
	if scope.ReservedNodes == "" || e.options.Class != "" {
		return false
	}
	object, known := state.Object[*corev1.Namespace](e.state, state.Namespace, types.NamespacedName{Name: namespace})
	return known && !scope.Excludes(namespace, object.Labels)
}

// reservedNodesVerdict applies the rule for reserved nodes alone. In a governed namespace, the Pod first gets
// the injection of its verdict.
func (e *Evaluator) reservedNodesVerdict(ctx context.Context, request *review.Request, v *review.Verdict, governed bool) review.Verdict {
	sent := *request
	sent.ReservedNodesOnly = true
	if governed && v.Facts.Injection != nil {
		decoded.Edit(&sent.Pod, v.Facts.Reverted.Revert)
		decoded.Edit(&sent.Pod, v.Facts.Injection.Apply)
		return e.evaluate(ctx, &sent) // verdictInMode would also try a stored Pod without its injection
	}
	if !governed && e.tenantless != nil {
		e = e.tenantless // no Tenant grants a class here
	}
	return e.verdictInMode(ctx, &sent)
}

// modeOf returns the mode in which a request is evaluated.
func (e *Evaluator) modeOf(request *review.Request) policy.Mode {
	if request.ReservedNodesOnly {
		return e.state.Options().Scope.ReservedNodes
	}
	mode, _ := e.Mode(request.Namespace)
	return mode
}
