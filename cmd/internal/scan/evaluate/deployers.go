package evaluate

import (
	"context"
	"sync"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file lists the HelmReleases that deploy into a namespace. They are needed to evaluate a Pod
// whose owner cannot be read.

// ListDeployers returns the review.Deployers of a cluster. A release in any namespace can target
// another, so it lists the HelmReleases of all namespaces. It does so once, on first use, which
// only a Pod with an unreadable or missing owner causes.
func ListDeployers(cluster feed.Cluster) review.Deployers { return &listedDeployers{cluster: cluster} }

type listedDeployers struct {
	cluster feed.Cluster
	once    sync.Once
	listed  state.Fixed
	err     error
}

func (l *listedDeployers) Deploying(ctx context.Context, namespace string) ([]*lineage.Object, error) {
	l.once.Do(func() {
		l.listed.State = state.New(state.Options{Extent: state.PoliciesOnly})
		l.err = l.cluster.List(ctx, l.listed.State, "", state.HelmRelease)
	})
	if l.err != nil {
		return nil, l.err
	}
	return l.listed.Deploying(ctx, namespace)
}
