package ui

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file runs the commands behind the web UI and caches their results. Views call get. It returns a cached result
// that is fresh enough, or waits for a run that is in progress, or starts a new run. The slower a command is, the longer
// its result stays fresh; see isStale. A live view is one that refreshes itself when the cluster changes.

// resultCache caches the results of commands, so that changing a filter or page does not read the
// cluster again. The key includes the user's token, so users never share results.
type resultCache struct {
	backend Backend
	static  bool // the data comes from files, so no result becomes stale
	limiter *limiter

	mu       sync.Mutex
	inFlight map[digest]*cachedResult // commands that have not finished
	small    *lruCache[*cachedResult]
	large    *lruCache[*cachedResult] // results that can be as large as the cluster, such as previews; few are kept
}

const (
	maxResults      = 32               // cached results, not counting large ones
	maxLargeResults = 2                // for a single user: the current view, and the previous one until its stream closes
	runTimeout      = 5 * time.Minute  // for one command
	freshnessFactor = 10               // a result stays fresh for this multiple of its run time
	maxResultAge    = 30 * time.Second // bounds how long revoked permissions go unnoticed behind a proxy
)

func newResultCache(config Config) *resultCache {
	large := maxLargeResults
	if config.isProxied() { // there are several users
		large = maxRunning
	}
	return &resultCache{
		backend:  config.Backend,
		static:   config.Static,
		limiter:  newLimiter(),
		inFlight: map[digest]*cachedResult{},
		small:    newLRUCache[*cachedResult](maxResults),
		large:    newLRUCache[*cachedResult](large),
	}
}

// get returns the result of a run of the query that started after since.
//
// If since is zero, any fresh result will do, which limits the load that one user puts on a large cluster. A live
// view then does not wait while a slow query is repeated. It gets the previous result, if that is newer than
// maxResultAge.
func (c *resultCache) get(ctx context.Context, user User, q query, since time.Time) (*cachedResult, error) {
	text, err := json.Marshal([]any{user.Token, q.Request})
	if err != nil {
		return nil, err
	}

	for {
		result, err := c.findOrStart(sha256.Sum256(text), user, q, since)
		if err != nil {
			return nil, err
		}

		select {
		case <-result.done:
		case <-ctx.Done():
			return nil, ctx.Err()
		}

		// If another request has started the run, it may have reused a scan that is too old for this one.
		if c.static || !result.began.Before(since) {
			return result, nil
		}
	}
}

// findOrStart returns the run to wait for, and starts one if the cache has none that is fresh enough.
func (c *resultCache) findOrStart(key digest, user User, q query, since time.Time) (*cachedResult, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	result := c.find(key)
	isFresh := result != nil && (c.static || !result.isStale(user, since, q.live))
	if !isFresh {
		userQueue, err := c.limiter.enter(user)
		if err != nil {
			return nil, err
		}
		previous := result.lastFinished() // nil for the first run
		result = &cachedResult{period: period{began: time.Now()}, done: make(chan struct{}), previous: previous}
		c.inFlight[key] = result
		q.isFresh = func(scan period) bool { return c.static || !scan.isStale(user, since, q.live) }
		go c.run(key, result, userQueue, user, q)
	}

	// A live view refreshes itself, so it need not wait for a slow query.
	last := result.lastFinished()
	acceptsOlder := q.live && since.IsZero()
	if acceptsOlder && last != nil && last.isSlow() && time.Since(last.began) < maxResultAge {
		return last, nil
	}
	return result, nil
}

// run executes a query and stores its result. It continues after the requester disconnects, so that
// the next request can use the result.
func (c *resultCache) run(key digest, result *cachedResult, userQueue *queue, user User, q query) {
	c.limiter.wait(userQueue)
	ctx, stop := context.WithTimeout(context.Background(), runTimeout)
	defer stop()

	defer func() {
		if panicValue := recover(); panicValue != nil {
			result.Result = Result{Error: fmt.Sprintf("internal error in affinityctl %s: %v", q.Command, panicValue), Code: exit.CodeUnavailable}
		}

		c.mu.Lock()
		result.finish()
		result.previous = nil
		close(result.done)
		c.store(key, result, user, q)
		c.mu.Unlock()

		c.limiter.leave(user, userQueue)
	}()

	result.Result = c.backend.Run(ctx, user, q.Request)
}

type digest = [sha256.Size]byte

// lruCache is an LRU cache keyed by the hash of a query or token.
type lruCache[V any] = lru.Cache[digest, V]

func newLRUCache[V any](size int) *lruCache[V] {
	m, err := lru.New[digest, V](size)
	if err != nil {
		panic(err) // the size is positive
	}
	return m
}

// find returns the latest running or finished result for a key, or nil. The caller must hold mu.
func (c *resultCache) find(key digest) *cachedResult {
	large, _ := c.large.Get(key)
	small, _ := c.small.Get(key)
	return cmp.Or(c.inFlight[key], large, small)
}

// store caches a result, unless a newer run of the query has started. A result for a bearer token is
// removed after maxResultAge, because the number of tokens is unbounded. The caller must hold mu.
func (c *resultCache) store(key digest, result *cachedResult, user User, q query) {
	isSuperseded := c.inFlight[key] != result
	if isSuperseded {
		return
	}

	delete(c.inFlight, key)
	c.remove(key)
	if q.large && result.Report != nil {
		c.large.Add(key, result)
	} else {
		c.small.Add(key, result)
	}

	if user.isProxied() {
		ended := result.ended // a copy, because the timer must not keep the result alive
		time.AfterFunc(maxResultAge, func() { c.expire(key, ended) })
	}
}

// expire removes the result that ended at the given time, unless a newer one has replaced it.
func (c *resultCache) expire(key digest, ended time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()

	large, _ := c.large.Peek(key)
	small, _ := c.small.Peek(key)
	if result := cmp.Or(large, small); result != nil && result.ended.Equal(ended) {
		c.remove(key)
	}
}

func (c *resultCache) remove(key digest) {
	c.large.Remove(key)
	c.small.Remove(key)
}

// cachedResult is one run of a query. Its Result is valid once done is closed.
type cachedResult struct {
	period
	done     chan struct{}
	previous *cachedResult // the previous result, until this run finishes
	Result
}

// finish ends the period of a run. A result that has reused a scan is as old and as expensive as if it had been built
// right after that scan.
func (r *cachedResult) finish() {
	r.ended = time.Now()
	scan := r.reusedScan
	if scan.began.IsZero() {
		return
	}

	if scan.ended.Before(r.began) {
		r.ended = scan.ended.Add(r.took())
	}
	r.began = scan.began
}

// filteredReport applies the query's filter to the report, or returns the command's failure as an
// httpError.
func (r *cachedResult) filteredReport(q query) (output.Report, error) {
	if r.Report == nil {
		status := http.StatusBadRequest
		switch {
		case r.Forbidden != "":
			status = http.StatusForbidden
		case r.Code == exit.CodeNegative:
			status = http.StatusNotFound
		case r.Code == exit.CodeUnavailable:
			status = http.StatusBadGateway
		}
		return nil, &httpError{status: status, why: r.Error, forbidden: r.Forbidden}
	}

	if q.filter == nil {
		return r.Report, nil
	}
	report, err := q.filter(r.Report)
	if err != nil {
		return nil, invalidInput("%v", err)
	}
	return report, nil
}

// lastFinished returns this result if it has finished, or else the previous one, which may be nil.
func (r *cachedResult) lastFinished() *cachedResult {
	if r == nil {
		return nil
	}
	select {
	case <-r.done:
		return r
	default:
		return r.previous
	}
}

// isSlow reports whether the query is slow enough to show this result while the next run is in
// progress.
func (r *cachedResult) isSlow() bool { return r.Report != nil && r.took() > 100*time.Millisecond }

// isStale reports whether the query must run again. A run in progress is stale only if it began before since.
func (r *cachedResult) isStale(user User, since time.Time, live bool) bool {
	select {
	case <-r.done:
		return r.period.isStale(user, since, live)
	default:
		return r.began.Before(since)
	}
}

// isStale reports whether the data of a finished command or scan is too old. If since is set, it is stale if it began
// earlier. Otherwise it stays fresh for a time that grows with its duration.
//
// That time is longer behind a proxy, where each run reads from the API server. It is also
// longer for a live view, because its event stream refreshes it after a change, and running the query again would
// compete for CPU with the browser.
func (p period) isStale(user User, since time.Time, live bool) bool {
	age := time.Since(p.ended)
	switch {
	case !since.IsZero():
		return p.began.Before(since)
	case user.isProxied() || live:
		return age > min(freshnessFactor*p.took(), maxResultAge)
	}
	return age > cooldown(user, p.took())
}

// cooldown returns how long to wait before repeating a query that ran for took. It is shorter without a proxy,
// because queries then read the shared object cache and put no load on the cluster. It is also the pause between
// two refreshes of a live view.
func cooldown(user User, took time.Duration) time.Duration {
	if !user.isProxied() {
		return max(took, min(freshnessFactor*took, time.Second/2))
	}
	return freshnessFactor * took
}
