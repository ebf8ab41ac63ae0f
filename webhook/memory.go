package webhook

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// budget is the memory that requests take together, in bytes. A request takes as it
// grows, and waits for more in the order of asking. It may hold some meanwhile: when
// all that hold any wait, the first in the queue is let beyond the bound until it ends,
// so that they do not wait for each other.
//
// Small requests have a queue of their own, and a quarter of the memory that no other
// may take: a few large ones, which wait for an owner to be read, hold up none of them.
type budget struct {
	mu     sync.Mutex
	free   int64
	kept   int64   // of free, for small requests alone
	small  []*wait // is served first
	large  []*wait
	holder int    // shares that hold any
	stuck  int    // of these, those that wait
	beyond *share // who need not wait
	// patience is how long one waits for more while it holds some; 0 is for as long as it may.
	// Else large requests that have come in part would keep each other, and all others, from
	// going on while those that are whole wait for an owner.
	patience time.Duration
}

// share is what one request holds. It is of one goroutine.
type share struct {
	budget *budget
	held   int64
	small  bool
}

// errOverload says that what was asked for was not to be had in time.
var errOverload = errors.New("other reviews hold the memory")

type wait struct {
	share *share
	bytes int64
	given chan struct{} // closed when it is
	part  bool          // the share holds some already
}

func newBudget(bytes int64) *budget {
	return &budget{free: bytes, kept: bytes / 4}
}

// take adds to the share, waiting no longer than ctx. It fails with errOverload.
func (s *share) take(ctx context.Context, bytes int64) error {
	w := s.ask(bytes)
	if w == nil {
		return nil
	}
	var tired <-chan time.Time
	if w.part && s.budget.patience > 0 {
		tired = time.After(s.budget.patience)
	}
	select {
	case <-w.given:
		return nil
	case <-ctx.Done():
	case <-tired:
	}
	if s.withdraw(w) {
		return errOverload
	}
	return nil // it was given in the same moment
}

// ask takes at once what can be had, and else queues.
func (s *share) ask(bytes int64) *wait {
	b := s.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	queue := b.queue(s)
	if b.beyond == s || len(*queue) == 0 && b.has(s, bytes) {
		b.give(s, bytes)
		return nil
	}
	w := &wait{s, bytes, make(chan struct{}), s.held > 0}
	*queue = append(*queue, w)
	if s.held > 0 {
		b.stuck++
	}
	b.serve()
	return w
}

func (s *share) withdraw(w *wait) bool {
	b := s.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	i := slices.Index(*b.queue(s), w)
	if i < 0 {
		return false
	}
	b.leave(b.queue(s), i)
	b.serve()
	return true
}

// release gives back all that the share holds.
func (s *share) release() {
	b := s.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if s.held == 0 {
		return
	}
	b.free += s.held
	b.holder--
	s.held = 0
	if b.beyond == s {
		b.beyond = nil
	}
	b.serve()
}

func (b *budget) give(s *share, bytes int64) {
	if s.held == 0 && bytes > 0 {
		b.holder++
	}
	s.held += bytes
	b.free -= bytes
}

func (b *budget) queue(s *share) *[]*wait {
	if s.small {
		return &b.small
	}
	return &b.large
}

// has says whether the share may take so much of what is free.
func (b *budget) has(s *share, bytes int64) bool {
	if s.small {
		return bytes <= b.free
	}
	return bytes <= b.free-b.kept
}

// leave takes a wait out of its queue.
func (b *budget) leave(queue *[]*wait, i int) *wait {
	w := (*queue)[i]
	*queue = slices.Delete(*queue, i, i+1)
	if w.share.held > 0 {
		b.stuck--
	}
	return w
}

// serve gives to the queues, from their heads, what there is.
func (b *budget) serve() {
	for _, queue := range []*[]*wait{&b.small, &b.large} {
		for len(*queue) > 0 {
			head := (*queue)[0]
			if !b.has(head.share, head.bytes) {
				if b.beyond != nil || b.stuck < b.holder {
					break
				}
				b.beyond = head.share
			}
			b.leave(queue, 0)
			b.give(head.share, head.bytes)
			close(head.given)
		}
	}
}
