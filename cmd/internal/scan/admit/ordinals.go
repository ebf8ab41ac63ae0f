package admit

import (
	"context"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file evaluates the template of a StatefulSet for each replica. The verdict on such a template is that on its first
// Pod, but each Pod has its own volumes, which decide whether it requires a default class or a spread.

// unusedOrdinal stands for the replicas that have no bound claim. No StatefulSet has it, because it exceeds an int32.
const unusedOrdinal = "9999999999"

// hasClaimTemplates reports whether a request is for the template of a StatefulSet that creates claims.
func hasClaimTemplates(request *review.Request) bool {
	return request.Template != nil && len(request.Template.ClaimTemplates) > 0
}

// withOwnClaims gives a Pod that a change replaces by such a template the claims of its own ordinal. It returns any other
// subject unchanged.
func withOwnClaims(s *inventory.Subject) *inventory.Subject {
	if !s.IsPod() || !hasClaimTemplates(s.Request) {
		return s
	}
	own := *s
	own.Request = forOrdinal(s.Request, ordinalOf(s.Object.Name))
	return &own
}

// reviewOrdinals sets r.injections, if r is the review of such a template.
func reviewOrdinals(ctx context.Context, e *evaluate.Evaluator, r *Review) {
	if !hasClaimTemplates(r.Evaluated) {
		return
	}
	template := r.Evaluated.Template
	bound, _ := e.Volumes.Retained(ctx, template.Owner, template.ClaimPrefixes()) // each review meets the same error

	r.injections = map[string]*affinityclass.Injection{}
	for _, claim := range append(bound, unusedOrdinal) {
		ordinal := ordinalOf(claim)
		if _, isDone := r.injections[ordinal]; !isDone {
			r.injections[ordinal] = e.VerdictOnCreation(ctx, forOrdinal(r.Evaluated, ordinal)).Facts.Injection
		}
	}
}

// injectionFor returns what the webhook would inject into the next Pod of that name, or nil.
func (r *Review) injectionFor(pod string) *affinityclass.Injection {
	if r.injections == nil {
		return r.NextVerdict.Facts.Injection
	}
	if injection, hasClaims := r.injections[ordinalOf(pod)]; hasClaims {
		return injection
	}
	return r.injections[unusedOrdinal]
}

// ordinalOf returns the ordinal in the name of a StatefulSet's Pod or claim.
func ordinalOf(name string) string { return name[strings.LastIndex(name, "-")+1:] }

func forOrdinal(template *review.Request, ordinal string) *review.Request {
	request := *template
	request.Pod.Spec.Claims = request.Pod.Spec.Claims.OfReplica(request.Template, ordinal)
	return &request
}
