package review

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// Fixed implements [Policies] with a snapshot that never changes.
//
// Deprecated: Implement [Policies] in your own code.
type Fixed struct{ Policy *policy.Snapshot }

// Current returns the snapshot.
func (f Fixed) Current(context.Context, string) (*policy.Snapshot, error) { return f.Policy, nil }

// Live returns the snapshot.
func (f Fixed) Live(context.Context, string, []string) (*policy.Snapshot, error) {
	return f.Policy, nil
}
