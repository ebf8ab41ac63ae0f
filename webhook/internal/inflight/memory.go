package inflight

import (
	"context"
	"slices"
	"sync"
	"time"
)

// memoryPool limits the bytes that all requests reserve together. A request reserves memory in
// steps, and waits in a FIFO queue when there is not enough.
//
// Waiting requests keep what they have reserved, which could deadlock. So when every request that
// holds memory is waiting, the first in the queue may exceed the limit until it ends.
//
// Small requests have their own queue, and a quarter of the memory is set aside for them. A few
// large requests that wait for a slow owner lookup therefore do not block them.
type memoryPool struct {
	// growTimeout is how long a request that already holds memory waits for more; 0 means until
	// its deadline. Without it, partly read large requests would block each other and everyone
	// else while fully read ones wait for an owner lookup.
	growTimeout time.Duration

	mu             sync.Mutex
	free           int64
	smallOnly      int64     // the part of free that large requests may not take
	smallQueue     []*waiter // served first
	largeQueue     []*waiter
	holders        int          // reservations that hold memory
	waitingHolders int          // holders that are in a queue
	overLimit      *reservation // the one reservation that may exceed the limit
}

// A reservation is the memory that one request holds. It is not safe for concurrent use.
type reservation struct {
	pool  *memoryPool
	bytes int64
	small bool
}

// A waiter is a queued request for more memory.
type waiter struct {
	reservation *reservation
	bytes       int64
	granted     chan struct{} // closed when the memory is granted
	holdsMemory bool          // the reservation had memory when it joined the queue
}

func newMemoryPool(bytes int64) *memoryPool {
	return &memoryPool{free: bytes, smallOnly: bytes / 4}
}

// grow adds bytes to the reservation. It returns ErrNoMemory if ctx ends or growTimeout passes first.
func (r *reservation) grow(ctx context.Context, bytes int64) error {
	w := r.growOrEnqueue(bytes)
	if w == nil {
		return nil
	}

	var timeout <-chan time.Time
	if w.holdsMemory && r.pool.growTimeout > 0 {
		timeout = time.After(r.pool.growTimeout)
	}
	select {
	case <-w.granted:
		return nil
	case <-ctx.Done():
	case <-timeout:
	}

	if r.cancelWait(w) {
		return ErrNoMemory
	}
	return nil // the memory was granted just before the cancellation
}

// growOrEnqueue grants the memory and returns nil if it is available at once. Otherwise it returns a queued
// waiter.
func (r *reservation) growOrEnqueue(bytes int64) *waiter {
	p := r.pool
	p.mu.Lock()
	defer p.mu.Unlock()

	queue := p.queueFor(r)
	availableNow := len(*queue) == 0 && p.fits(r, bytes)
	if availableNow || p.overLimit == r {
		p.grant(r, bytes)
		return nil
	}

	w := &waiter{reservation: r, bytes: bytes, granted: make(chan struct{}), holdsMemory: r.bytes > 0}
	*queue = append(*queue, w)
	if w.holdsMemory {
		p.waitingHolders++
	}
	p.serveQueues() // every holder may be waiting now, which lets one request exceed the limit
	return w
}

// cancelWait removes w from its queue and reports whether it was still there.
func (r *reservation) cancelWait(w *waiter) bool {
	p := r.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(*p.queueFor(r), w)
	if i < 0 {
		return false
	}
	p.dequeue(p.queueFor(r), i)
	p.serveQueues() // w may have blocked the waiters behind it
	return true
}

// release returns all of the reservation's memory to the pool.
func (r *reservation) release() {
	p := r.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.bytes == 0 {
		return
	}

	p.free += r.bytes
	p.holders--
	r.bytes = 0
	if p.overLimit == r {
		p.overLimit = nil
	}
	p.serveQueues()
}

func (p *memoryPool) grant(r *reservation, bytes int64) {
	if r.bytes == 0 && bytes > 0 {
		p.holders++
	}
	r.bytes += bytes
	p.free -= bytes
}

func (p *memoryPool) queueFor(r *reservation) *[]*waiter {
	if r.small {
		return &p.smallQueue
	}
	return &p.largeQueue
}

// fits reports whether r can grow by bytes within the limit.
func (p *memoryPool) fits(r *reservation, bytes int64) bool {
	if r.small {
		return bytes <= p.free
	}
	return bytes <= p.free-p.smallOnly
}

func (p *memoryPool) dequeue(queue *[]*waiter, i int) {
	if (*queue)[i].reservation.bytes > 0 {
		p.waitingHolders--
	}
	*queue = slices.Delete(*queue, i, i+1)
}

// serveQueues grants memory to the waiters at the head of each queue for as long as it can.
func (p *memoryPool) serveQueues() {
	for _, queue := range []*[]*waiter{&p.smallQueue, &p.largeQueue} {
		for len(*queue) > 0 {
			head := (*queue)[0]
			if !p.fits(head.reservation, head.bytes) {
				wouldDeadlock := p.overLimit == nil && p.waitingHolders >= p.holders
				if !wouldDeadlock {
					break // a running request will release memory
				}
				p.overLimit = head.reservation
			}

			p.dequeue(queue, 0)
			p.grant(head.reservation, head.bytes)
			close(head.granted)
		}
	}
}
