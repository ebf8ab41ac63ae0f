package audit

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/review"
)

// anybody is the account that the exemption of sparing policies names. It is no
// ServiceAccount, of which those of some namespaces do not count.
const anybody = "anybody"

// sparing are policies with an exemption that covers every Pod of anybody:
// by them the decision itself tells whether an exemption, whatever it says, could let a
// Pod pass.
type sparing struct{ review.Policies }

// Current is theirs, and the exemption.
func (s sparing) Current(ctx context.Context, namespace string) (*policy.Snapshot, error) {
	known, err := s.Policies.Current(ctx, namespace)
	if err != nil {
		return nil, err
	}
	exemption := &v1alpha1.AffinityExemption{Spec: v1alpha1.AffinityExemptionSpec{Usernames: []string{anybody}}}
	exemption.Name = anybody
	return known.WithExemption(exemption), nil
}

// Live is Current.
func (s sparing) Live(ctx context.Context, namespace string, _ []string) (*policy.Snapshot, error) {
	return s.Current(ctx, namespace)
}
