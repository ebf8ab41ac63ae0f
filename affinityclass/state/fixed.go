package state

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// Fixed is a State that changes no more, as a review asks it: nothing is newer than what
// it has, and what it lacks is an error, an *Unread.
type Fixed struct{ *State }

// Current is the policy, where all that it rests on was read.
func (f Fixed) Current(_ context.Context, namespace string) (*policy.Snapshot, error) {
	if unread := f.Unread(namespace, AffinityClass, Namespace, f.options.Tenants.Kind().GroupKind()); unread != nil {
		return nil, unread
	}
	return f.Policy(), nil
}

// Live is Current.
func (f Fixed) Live(ctx context.Context, namespace string, _ []string) (*policy.Snapshot, error) {
	return f.Current(ctx, namespace)
}

// Deploying returns the releases that may deploy into a namespace, or an *Unread error if the
// HelmReleases could not be read.
func (f Fixed) Deploying(_ context.Context, namespace string) ([]*lineage.Object, error) {
	if unread := f.Unread(namespace, HelmRelease); unread != nil {
		return nil, unread
	}
	return f.Releases().Deploying(namespace), nil
}

// Neighbours is a Fixed State that is asked what is placed where.
type Neighbours struct{ Fixed }

// Read calls g with what is placed; false, without a call, where that was not read.
func (n Neighbours) Read(g func(*placement.Snapshot)) bool {
	if n.Unread("", Node, Pod) != nil {
		return false
	}
	n.Placed(g)
	return true
}

// Live is the same, or the reason why there is none.
func (n Neighbours) Live(_ context.Context, namespace string) (*placement.Snapshot, error) {
	if unread := n.Unread(namespace, Node, Pod); unread != nil {
		return nil, unread
	}
	return n.Placement(), nil
}
