package cluster

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/time/rate"
)

const (
	namespacesKept = 4096             // whose shares are known
	refreshEvery   = 10 * time.Second // a namespace may ask once more for kinds that nobody knows
)

// Shares keeps each namespace's part of the live reads. A namespace that has
// been quiet for longest is forgotten first, and gets a fresh share.
type Shares struct {
	each Share
	mu   sync.Mutex
	kept *lru.Cache[string, *share]
}

// share is the part of one namespace.
type share struct {
	reads     *rate.Limiter
	places    chan struct{}
	refreshes *rate.Limiter
}

// NewShares makes Shares of which each is so large.
func NewShares(each Share) *Shares {
	each = Share{
		QPS:         cmp.Or(each.QPS, 50),
		Burst:       cmp.Or(each.Burst, 100),
		Concurrency: cmp.Or(each.Concurrency, 8),

		RefreshBurst: cmp.Or(each.RefreshBurst, 3),
		Holder:       each.Holder,
	}
	kept, err := lru.New[string, *share](namespacesKept)
	if err != nil {
		panic(err) // the size is positive: cannot happen
	}
	return &Shares{each: each, kept: kept}
}

func (s *Shares) of(namespace string) *share {
	if s.each.Holder != nil {
		namespace = s.each.Holder(namespace)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if kept, ok := s.kept.Get(namespace); ok {
		return kept
	}
	made := &share{
		reads:     rate.NewLimiter(rate.Limit(s.each.QPS), s.each.Burst),
		places:    make(chan struct{}, max(1, s.each.Concurrency)),
		refreshes: rate.NewLimiter(rate.Every(refreshEvery), s.each.RefreshBurst),
	}
	s.kept.Add(namespace, made)
	return made
}

// Enter waits, as long as ctx lasts, for the namespace's share of live reads: for whoever reads
// by another client what a tenant has named. Leave ends the read.
func (r *Reader) Enter(ctx context.Context, namespace string) (leave func(), err error) {
	return r.shares.Enter(ctx, namespace)
}

// Enter waits, as long as ctx lasts, for a place in the namespace's share. Leave gives it back.
func (s *Shares) Enter(ctx context.Context, namespace string) (leave func(), err error) {
	return s.of(namespace).enter(ctx)
}

// Within is a read that comes out of a namespace's share.
func Within[V any](shares *Shares, namespace string, read func(context.Context) (V, error)) func(context.Context) (V, error) {
	return func(ctx context.Context) (none V, _ error) {
		leave, err := shares.Enter(ctx, namespace)
		if err != nil {
			return none, err
		}
		defer leave()
		return read(ctx)
	}
}

// enter waits for a turn and a place, at most until ctx ends; at once if the
// turn would come later than that. Leave gives the place back.
func (s *share) enter(ctx context.Context) (leave func(), err error) {
	if err := s.reads.Wait(ctx); err != nil {
		return nil, fmt.Errorf("wait for the namespace's share of reads: %w", err)
	}
	select {
	case s.places <- struct{}{}:
		return func() { <-s.places }, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for the namespace's reads in flight: %w", context.Cause(ctx))
	}
}
