package ui

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// resultCache keeps what the verbs said last, so that a filter or the next page costs no reading.
// No user is given what another one asked.
type resultCache struct {
	backend Backend
	static  bool
	limiter *limiter

	mu       sync.Mutex
	inFlight map[digest]*cachedResult // on their way
	small    *lruCache[*cachedResult]
	large    *lruCache[*cachedResult]
}

const (
	maxResults      = 32               // answers, beside the large ones of forms
	maxLargeResults = 2                // of these, for one user: what is shown, and the view before, which listens until it is gone
	runTimeout      = 5 * time.Minute  // for one
	freshnessFactor = 10               // an answer counts for so many times as long as it took
	maxResultAge    = 30 * time.Second // and no longer where many ask: a right may have been withdrawn
)

func newResultCache(config Config) *resultCache {
	large := maxLargeResults
	if config.Token == "" {
		large = maxRunning
	}
	return &resultCache{backend: config.Backend, static: config.Static, limiter: newLimiter(),
		inFlight: map[digest]*cachedResult{}, small: newLRUCache[*cachedResult](maxResults), large: newLRUCache[*cachedResult](large)}
}

// get gives the answer to a question that was asked after a moment; with the zero time to one
// that was asked lately. So one of many users has a large cluster read a tenth of the time at most.
// A view does not wait for a slow answer while it has one of the last half minute.
func (a *resultCache) get(ctx context.Context, user User, q query, since time.Time) (*cachedResult, error) {
	text, err := json.Marshal([]any{user.Token, q.Request})
	if err != nil {
		return nil, err
	}
	key := sha256.Sum256(text)
	a.mu.Lock()
	one := a.find(key)
	if one == nil || !a.static && one.stale(user, since, q.live) {
		own, err := a.limiter.enter(user)
		if err != nil {
			a.mu.Unlock()
			return nil, err
		}
		one = &cachedResult{began: time.Now(), done: make(chan struct{}), previous: one.last()}
		a.inFlight[key] = one
		go a.run(key, one, own, user, q)
	}
	if last := one.last(); q.live && since.IsZero() && last != nil && last.slow() && time.Since(last.began) < maxResultAge {
		one = last
	}
	a.mu.Unlock()
	select {
	case <-one.done:
		return one, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// run goes on when the one who asked has left: the next one gets the answer.
func (a *resultCache) run(key digest, one *cachedResult, own *queue, user User, q query) {
	a.limiter.wait(own)
	ctx, stop := context.WithTimeout(context.Background(), runTimeout)
	defer stop()
	defer func() {
		if fault := recover(); fault != nil {
			one.Result = Result{Error: fmt.Sprintf("internal error in affinityctl %s: %v", q.Command, fault), Code: exit.CodeUnavailable}
		}
		one.ended = time.Now()
		a.mu.Lock()
		one.previous = nil
		close(one.done)
		a.store(key, one, user, q)
		a.mu.Unlock()
		a.limiter.leave(user, own)
	}()
	one.Result = a.backend.Run(ctx, user, q.Request)
}

// httpError is why there is no answer, for people.
type httpError struct {
	status int
	why    string
}

func (f *httpError) Error() string { return f.why }

// statusOf is what a browser is told of an error.
func statusOf(err error) int {
	var f *httpError
	if errors.As(err, &f) {
		return f.status
	}
	return http.StatusServiceUnavailable
}

type digest = [sha256.Size]byte

// lruCache has what is known of the last questions, or tokens, by their sums.
type lruCache[V any] = lru.Cache[digest, V]

func newLRUCache[V any](size int) *lruCache[V] {
	m, err := lru.New[digest, V](size)
	if err != nil {
		panic(err) // the size is positive
	}
	return m
}

// find is the question as it was asked last; nil for none. The lock is held.
func (a *resultCache) find(key digest) *cachedResult {
	large, _ := a.large.Get(key)
	other, _ := a.small.Get(key)
	return cmp.Or(a.inFlight[key], large, other)
}

// store remembers an answer, unless the question was asked again meanwhile. One for a token is
// forgotten when it counts no more: there are any number of tokens. The lock is held.
func (a *resultCache) store(key digest, one *cachedResult, user User, q query) {
	if a.inFlight[key] != one {
		return
	}
	delete(a.inFlight, key)
	a.remove(key)
	if q.large && one.Report != nil {
		a.large.Add(key, one)
	} else {
		a.small.Add(key, one)
	}
	if ended := one.ended; user.Token != "" { // the timer is not to hold the answer
		time.AfterFunc(maxResultAge, func() { a.expire(key, ended) })
	}
}

func (a *resultCache) expire(key digest, ended time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	large, _ := a.large.Peek(key)
	other, _ := a.small.Peek(key)
	if one := cmp.Or(large, other); one != nil && one.ended.Equal(ended) {
		a.remove(key)
	}
}

func (a *resultCache) remove(key digest) {
	a.large.Remove(key)
	a.small.Remove(key)
}

// cachedResult is a question that is, or was, on its way.
type cachedResult struct {
	began, ended time.Time
	done         chan struct{}
	previous     *cachedResult // the answer before, until this one is there
	Result
}

// filteredReport is the part of the report that the question is about.
func (o *cachedResult) filteredReport(q query) (output.Report, error) {
	if o.Report == nil {
		status := http.StatusBadRequest
		switch o.Code {
		case exit.CodeNegative:
			status = http.StatusNotFound
		case exit.CodeUnavailable:
			status = http.StatusBadGateway
		}
		return nil, &httpError{status, o.Error}
	}
	if q.filter == nil {
		return o.Report, nil
	}
	report, err := q.filter(o.Report)
	if err != nil {
		return nil, &httpError{http.StatusBadRequest, err.Error()}
	}
	return report, nil
}

// last is the newest answer that there is to the question; nil for none.
func (o *cachedResult) last() *cachedResult {
	if o == nil {
		return nil
	}
	select {
	case <-o.done:
		return o
	default:
		return o.previous
	}
}

// slow says that an answer is worth showing while the next is on its way.
func (o *cachedResult) slow() bool { return o.Report != nil && o.took() > 100*time.Millisecond }

// stale says that the question is to be asked again. A view that renews itself does so when something
// has changed, so a look at it need not take the processor from the browser that draws it.
func (o *cachedResult) stale(user User, since time.Time, drawn bool) bool {
	if !since.IsZero() {
		return o.began.Before(since)
	}
	select {
	case <-o.done:
		counts := cooldown(user, o.took())
		if user.Token != "" || drawn {
			counts = min(freshnessFactor*o.took(), maxResultAge)
		}
		return time.Since(o.ended) > counts
	default:
		return false
	}
}

// cooldown is for how long a question is not asked again that took so long. What the one user of a page
// asks of is held, so no cluster is to be spared.
func cooldown(user User, took time.Duration) time.Duration {
	if user.Token == "" {
		return max(took, min(freshnessFactor*took, time.Second/2))
	}
	return freshnessFactor * took
}

func (o *cachedResult) took() time.Duration { return o.ended.Sub(o.began) }
