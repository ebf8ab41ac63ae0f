package webhook

import (
	"bytes"
	"context"
	"io"
	"sync"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// Limits bound what one request and all requests together may cost.
type Limits struct {
	Body int64 // bytes of one request; a review may carry an object and its old self
	// InFlight is the memory of all requests that are read or judged, in bytes: of each
	// what was read of its body, and what is made of it. Others wait. A quarter is for
	// small requests alone.
	InFlight   int64
	Concurrent int           // reviews at work; others wait for a place
	Deadline   time.Duration // of one review, waiting included; shorter than the webhook's timeout
}

// stored is how large an object can be that etcd takes as it comes, in bytes. A review may have
// escaped times as many of it: the API server writes < as \u003c.
const (
	stored  = 3 << 19
	escaped = 6
)

// DefaultLimits are the server's. No object that can be stored has too long a review, even
// with its old self.
func DefaultLimits() Limits {
	return Limits{Body: 2*escaped*stored + 1<<20, InFlight: 128 << 20, Concurrent: 512, Deadline: 3 * time.Second}
}

// Load is what all paths of a server together have at work. Make it with NewLoad.
type Load struct {
	memory *budget
	parts  *parts
}

// NewLoad makes a Load of these limits.
func NewLoad(limits Limits) *Load {
	memory := newBudget(limits.InFlight)
	memory.patience = limits.Deadline / 6
	return &Load{memory: memory, parts: &parts{bytes: limits.InFlight / 4, places: make(chan struct{}, limits.Concurrent), of: map[string]*part{}}}
}

// firstRead is how much room there is at first for a body that is yet to come, in bytes:
// no more than the connection itself takes, since it is not counted. More is made as it
// fills, and kept for the next request.
const firstRead = 4 << 10

// keptBuffer is up to what a buffer is used again, in bytes; a larger one is left to the
// collector.
const keptBuffer = 64 << 10

// A request is small that announces no more than smallBody, and of which no more than
// smallCost can be made: 2,048 elements, some times those of a common Pod. Both in bytes.
const (
	smallBody = 64 << 10
	smallCost = 512 << 10
)

// intake is what one request sent, and the memory that it holds.
type intake struct {
	text  bytes.Buffer
	share share
	parts *parts
	part  *part // of its tenant, once it has a place
	ctx   context.Context
	body  io.Reader
}

// fill takes a body of a length that was announced, 0 for none. Memory is taken as the
// body comes, and not before.
func (in *intake) fill(ctx context.Context, body io.Reader, announced int64) error {
	in.ctx, in.body = ctx, body
	in.share.small = announced > 0 && announced <= smallBody
	in.text.Grow(int(min(announced, firstRead)) + bytes.MinRead)
	if _, err := in.text.ReadFrom(in); err != nil {
		return err
	}
	cost := bounded.Cost(in.text.Bytes())
	in.share.small = in.share.small && cost <= smallCost
	return in.share.take(ctx, cost)
}

// Read reads the body for fill.
func (in *intake) Read(p []byte) (int, error) {
	n, err := in.body.Read(p)
	if n > 0 {
		if err := in.share.take(in.ctx, int64(n)); err != nil {
			return n, err
		}
	}
	return n, err
}

// leave gives back the place, where it had one.
func (in *intake) leave() {
	if in.part != nil {
		in.parts.leave(in.part, &in.share)
		in.part = nil
	}
}

// end gives back the memory, and the intake to the pool for another request.
func (in *intake) end(pool *sync.Pool) {
	in.share.release()
	if in.text.Cap() > keptBuffer {
		return
	}
	in.text.Reset()
	in.ctx, in.body = nil, nil
	pool.Put(in)
}
