package audit

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/review"
)

// anyUser stands for an arbitrary creator. It is not a ServiceAccount name, because the
// ServiceAccounts of governed namespaces cannot be exempt.
const anyUser = "anybody"

// exemptAllPolicies adds an exemption that covers every Pod created by anyUser. A review with these
// policies shows whether any exemption could admit a Pod.
type exemptAllPolicies struct{ review.Policies }

// Current returns the wrapped policy with the exemption added.
func (s exemptAllPolicies) Current(ctx context.Context, namespace string) (*policy.Snapshot, error) {
	known, err := s.Policies.Current(ctx, namespace)
	if err != nil {
		return nil, err
	}
	exemption := &v1alpha1.AffinityExemption{Spec: v1alpha1.AffinityExemptionSpec{Usernames: []string{anyUser}}}
	exemption.Name = anyUser
	return known.WithExemption(exemption), nil
}

// Live is the same as Current.
func (s exemptAllPolicies) Live(ctx context.Context, namespace string, _ []string) (*policy.Snapshot, error) {
	return s.Current(ctx, namespace)
}
