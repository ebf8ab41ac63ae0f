// Package fixed provides data sources for tests that always return the same objects.
package fixed

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// Policies returns one snapshot for both cached and live reads.
type Policies struct{ Policy *policy.Snapshot }

// Current returns the fixed policy.
func (p Policies) Current(context.Context, string) (*policy.Snapshot, error) { return p.Policy, nil }

// Live returns the fixed policy.
func (p Policies) Live(context.Context, string, []string) (*policy.Snapshot, error) {
	return p.Policy, nil
}
