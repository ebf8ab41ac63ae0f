// Package sources defines the interfaces through which reviews read a cluster or files.
package sources

import (
	"context"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// Reads fetches owners and releases for one review. Get may use a cache. The Getter from Live reads
// each object from the API server, once per review.
type Reads interface {
	lineage.Getter
	Live() lineage.Getter
}

// Begin returns the Reads for one review in a namespace.
type Begin func(namespace string) Reads

// Policies provides classes, exemptions and tenants. Its errors wrap those of the API server.
type Policies interface {
	// Current returns the cached policy. A namespace that is not cached is read first, because it
	// may be a new tenant namespace.
	Current(ctx context.Context, namespace string) (*policy.Snapshot, error)
	// Live returns the named classes, the namespace's tenants and the classes that they allow, read
	// after the call began.
	Live(ctx context.Context, namespace string, classes []string) (*policy.Snapshot, error)
}

// Watched is like Policies.Current, but does not read a namespace that is not cached. Such a namespace counts
// as ungoverned. If policies has no Watched method, it falls back to Current.
func Watched(ctx context.Context, policies Policies, namespace string) (*policy.Snapshot, error) {
	type watcher interface {
		Watched(ctx context.Context, namespace string) (*policy.Snapshot, error)
	}
	if w, ok := policies.(watcher); ok {
		return w.Watched(ctx, namespace)
	}
	return policies.Current(ctx, namespace)
}

// Deployers lists the HelmReleases that deploy into a namespace: those in the namespace, and
// those that name it as their target. The list may come from a cache.
type Deployers interface {
	Deploying(ctx context.Context, namespace string) ([]*lineage.Object, error)
}

// State provides the nodes and the Pods that run on them, for binary affinity and previews.
type State interface {
	// Read calls f with the cached snapshot. It returns false without calling f until the cache has
	// synced.
	Read(f func(*placement.Snapshot)) bool
	// Live returns the nodes and the namespace's scheduled Pods that have tags, read after the call
	// began.
	Live(ctx context.Context, namespace string) (*placement.Snapshot, error)
}

// Aged is an optional interface of a State that may lag behind the cluster.
type Aged interface {
	// Age returns the time since the last watch event.
	Age() time.Duration
}

// Following is an optional interface of a State that can wait for its cache to catch up. In a large
// cluster, that is faster than a list.
type Following interface {
	// ReadSince calls f with a snapshot that includes every write made before the call. It returns
	// false if that could not be confirmed in time; the caller must then discard what f saw.
	ReadSince(ctx context.Context, namespace string, f func(*placement.Snapshot)) bool
}

// Shared is an optional interface of a State that queues readers fairly by tenant.
type Shared interface {
	// ReadFor is like Read, but waits in the namespace's queue. It also returns false if done is
	// closed first.
	ReadFor(done <-chan struct{}, namespace string, f func(*placement.Snapshot)) bool
}

// ReadState calls f with the cached snapshot, through the namespace's queue if the state has one. It
// reports whether f was called.
func ReadState(state State, done <-chan struct{}, namespace string, f func(*placement.Snapshot)) bool {
	if shared, ok := state.(Shared); ok {
		return shared.ReadFor(done, namespace, f)
	}
	return state.Read(f)
}
