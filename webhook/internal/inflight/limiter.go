// Package inflight limits the memory and concurrency of the admission requests that a server
// handles at one time.
//
// A request reserves memory as its body arrives, and then for the Go values that will be decoded
// from the body. Once its namespace is known, it takes a concurrency slot and counts against the
// quota of its tenant.
//
// The tenant of a request is not known before its body is read, and there is no CPU quota for each tenant.
// docs/security.md therefore advises a FlowSchema.
package inflight

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// The errors of a request that exceeds a limit.
var (
	ErrNoMemory    = errors.New("too little memory left for requests")
	ErrNoSlot      = errors.New("too many requests in progress")
	ErrTenantQuota = errors.New("too many requests in progress for this tenant")
)

const (
	// PrefixBytes is how much of a body may be buffered without reserving memory. It is no more
	// than the connection's own buffers take.
	PrefixBytes = 4 << 10

	// maxPooledBytes is the size of the largest buffer that is reused.
	maxPooledBytes = 64 << 10

	// A request is small if its Content-Length is at most maxSmallBodyBytes and decoding it can
	// take at most maxSmallDecodedBytes. That is 2,048 elements, several times a typical Pod.
	// A part of the memory is set aside for small requests; see memoryPool.
	maxSmallBodyBytes    = 64 << 10
	maxSmallDecodedBytes = 512 << 10
)

// A Limiter holds the memory and concurrency slots that all requests of a server share.
type Limiter struct {
	memory   *memoryPool
	quotas   *tenantQuotas
	requests sync.Pool
}

// NewLimiter returns a Limiter for maxConcurrent requests that together take at most maxBytes.
// deadline is the time in which a request must be finished.
func NewLimiter(maxBytes int64, maxConcurrent int, deadline time.Duration) *Limiter {
	l := &Limiter{memory: newMemoryPool(maxBytes), quotas: newTenantQuotas(maxBytes, maxConcurrent)}
	// A request that holds memory blocks others while it waits for more, so it may wait for only a part of its deadline.
	l.memory.growTimeout = deadline / 6
	l.requests.New = func() any { return &Request{limiter: l, memory: reservation{pool: l.memory}} }
	return l
}

// Begin starts tracking a request. The caller must call End on the result.
func (l *Limiter) Begin() *Request { return l.requests.Get().(*Request) }

// A Request holds the body, the memory and the slot of one request. It is not safe for
// concurrent use.
type Request struct {
	limiter *Limiter
	body    bytes.Buffer
	memory  reservation
	usage   *tenantUsage // set while the request has a slot
}

// Body returns as much of the body as has been read. It is valid until End.
func (r *Request) Body() []byte { return r.body.Bytes() }

// ReservedBytes returns the memory reserved for the body and for decoding it.
func (r *Request) ReservedBytes() int64 { return r.memory.bytes }

// ReadBody reads the whole body and reserves the memory to decode it. contentLength is 0 if it is
// unknown. Memory is reserved only for bytes that have arrived, so a client that announces a large
// body and stalls blocks no one. ReadBody returns ErrNoMemory if it waits for memory too long.
func (r *Request) ReadBody(ctx context.Context, body io.Reader, contentLength int64) error {
	r.memory.small = contentLength > 0 && contentLength <= maxSmallBodyBytes
	r.body.Grow(int(min(contentLength, PrefixBytes)) + bytes.MinRead)
	if _, err := r.body.ReadFrom(reservingReader{ctx, body, &r.memory}); err != nil {
		return err
	}

	cost := bounded.Cost(r.body.Bytes())
	if cost > maxSmallDecodedBytes {
		r.memory.small = false
	}
	return r.memory.grow(ctx, cost)
}

// ReadPrefix reads up to PrefixBytes of a body that is too large to read in full.
func (r *Request) ReadPrefix(body io.Reader) {
	_, _ = r.body.ReadFrom(io.LimitReader(body, PrefixBytes)) // a shorter prefix is still useful
}

// AcquireSlot charges the request to the tenant of the namespace and waits for a slot. It returns
// ErrTenantQuota at once if the tenant has used its memory, and ErrNoSlot if ctx ends first.
func (r *Request) AcquireSlot(ctx context.Context, namespace string) (err error) {
	topTenant := tenantv1.Top(namespace) // subtenants share one quota, because a tenant can create any number of them
	r.usage, err = r.limiter.quotas.acquire(ctx, topTenant, &r.memory)
	return err
}

// ReleaseSlot releases the slot, if the request has one.
func (r *Request) ReleaseSlot() {
	if r.usage != nil {
		r.limiter.quotas.release(r.usage, &r.memory)
		r.usage = nil
	}
}

// End releases everything that the request holds. The Request must not be used afterwards.
func (r *Request) End() {
	r.ReleaseSlot()
	r.memory.release()

	// Reuse the Request, unless that would keep a large buffer in memory.
	if r.body.Cap() <= maxPooledBytes {
		r.body.Reset()
		r.limiter.requests.Put(r)
	}
}

// reservingReader reserves memory for every byte that it reads.
type reservingReader struct {
	ctx    context.Context
	body   io.Reader
	memory *reservation
}

func (r reservingReader) Read(p []byte) (int, error) {
	n, err := r.body.Read(p)
	if n > 0 {
		if err := r.memory.grow(r.ctx, int64(n)); err != nil {
			return n, err
		}
	}
	return n, err
}
