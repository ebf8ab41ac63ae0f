package source

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/record"

	"github.com/cozystack/affinityclass/webhook/review"
)

func TestEventVerdict_MatchesTheServer(t *testing.T) {
	for _, v := range []review.Verdict{
		{Kind: review.Denied, Reason: review.ContractBroken},
		{Kind: review.Unknown, Reason: review.OwnerForbidden},
		{Kind: review.Warned, Reason: review.ContractBroken},
		{Kind: review.Allowed, Reason: review.ContractBroken},
		{Kind: review.Allowed, Reason: review.Gated},
	} {
		v.Message = "Pod shop/web: a problem"
		for _, message := range []string{v.EventMessage(), record.EventAggregatorByReasonMessageFunc(&corev1.Event{Message: v.EventMessage()})} {
			if got := EventVerdict(&corev1.Event{Reason: string(v.Reason), Message: message}); (got == review.Denied) == v.Admits() {
				t.Errorf("the Event %q of a verdict %s counts as %s", message, v.Kind, got)
			}
		}
	}
}
