package state

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// This file lets admission checks read cluster data that never changes, such as data loaded from
// files.

// Fixed adapts a State that no longer changes, such as one loaded from files, to the interfaces
// that a review reads. Its methods return an *Unread error for data that could not be read.
type Fixed struct{ *State }

// Current returns the policy, or an *Unread error if the classes, the namespace or its Tenants
// could not be read.
func (f Fixed) Current(_ context.Context, namespace string) (*policy.Snapshot, error) {
	if unread := f.Unread(namespace, AffinityClass, Namespace, f.options.Tenants.Kind().GroupKind()); unread != nil {
		return nil, unread
	}
	return f.Policy(), nil
}

// Live is the same as Current, because there is no newer data to read.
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

// Neighbours adapts a Fixed State to the interface through which a review reads nodes and Pods.
type Neighbours struct{ Fixed }

// Read calls use with the placement snapshot. It returns false without calling use if nodes or Pods
// could not be read.
func (n Neighbours) Read(use func(*placement.Snapshot)) bool {
	if n.Unread("", Node, Pod) != nil {
		return false
	}
	n.Placed(use)
	return true
}

// Live returns the placement snapshot, or an *Unread error if nodes or Pods could not be read.
func (n Neighbours) Live(_ context.Context, namespace string) (*placement.Snapshot, error) {
	if unread := n.Unread(namespace, Node, Pod); unread != nil {
		return nil, unread
	}
	return n.Placement(), nil
}
