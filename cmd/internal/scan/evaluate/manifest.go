package evaluate

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file finds invalid labels in a manifest, which show that the webhook will receive a different Pod. The check
// does not apply to an existing Pod (request.Stored), because the API server has validated that already.

// findInvalidLabel returns an Unknown verdict if an admitted Pod has an invalid label whose final value
// could change the verdict. Such a label is usually an unsubstituted variable, as in the nodeSelector zone=${ZONE}.
func findInvalidLabel(s *state.State, request *review.Request, v *review.Verdict) (review.Verdict, bool) {
	if request.Stored || !v.Admits() || v.Reason == review.Exempt {
		return review.Verdict{}, false
	}

	spec := &request.Pod.Spec
	// The node constraints matter if the Pod is governed. Both they and the tolerations matter if the Pod may reach
	// the reserved nodes of an exclusive class, even if it is not governed.
	mayReachReserved := len(spec.Tolerations) > 0 && len(s.Policy().Exclusive()) > 0
	var invalid *affinityclass.Violation
	isGoverned := v.Kind != review.NotGoverned
	if isGoverned || mayReachReserved {
		invalid = spec.InvalidLabel()
	}
	if invalid == nil && mayReachReserved {
		invalid = affinityclass.InvalidToleration(spec.Tolerations)
	}
	if invalid == nil {
		return review.Verdict{}, false
	}

	field := invalid.Field
	if request.Template != nil {
		field = request.Template.Field(field)
	}
	problem := field + ": " + invalid.Message
	subject := v.Facts.Subject
	message := fmt.Sprintf("%s %s/%s: %s", subject.Kind, subject.Namespace, subject.Name, problem)
	return review.Verdict{Kind: review.Unknown, Reason: InvalidLabel, Message: message, Problem: problem, Facts: v.Facts}, true
}
