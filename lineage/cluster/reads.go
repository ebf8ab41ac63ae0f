package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/namedclass"
)

// This file looks up owner objects for one admission request, from the cache or from the API
// server. The evaluation of one request is called a review. Reads.Get may use the caches. The Getter from Reads.Live
// returns only data that was read after the review began, and the review uses it before it denies a Pod.
//
// A Ticket is a point in time, by which reads and reviews are ordered. A readResult has three times:
//
//	begun    when the read began, as a Ticket; compared with Reads.began and Reads.asOf
//	at       the same moment as a time.Time, but zero if no request was sent; decides when the cache entry expires,
//	         and Reads.newest is the latest of these
//	checked  in a cached entry, equal to at until a failed refresh advances it; decides when to refresh the entry

// objectKey identifies an object. The namespace is that of the referring object.
type objectKey struct {
	schema.GroupKind
	namespace, name string
	application     lineage.Application
}

// flightKey identifies the reads that may be deduplicated. Different namespaces never share a
// read, or one would wait for the other's rate limit. Live and cacheable reads are separate too.
type flightKey struct {
	requester string
	live      bool
	objectKey
}

// Reads is the lineage.Getter for one admission review. It is safe for concurrent use.
type Reads struct {
	reader    *Reader
	namespace string
	began     Ticket // when the review began
	asOf      Ticket // the time that a report describes; zero unless BeginAsOf has set it

	mu    sync.Mutex
	fresh map[objectKey]readResult // the results of reads that began after the review did
	// newest is the latest read time among the owners that this review has used so far.
	newest time.Time
	// refreshTime is how long this review has waited for refreshes.
	refreshTime time.Duration
}

var _ lineage.Getter = (*Reads)(nil)

// Begin returns the Getter for one review of an object in the namespace. Its Live method returns
// only data that was read after this call.
func (r *Reader) Begin(namespace string) *Reads {
	return &Reads{reader: r, namespace: namespace, began: Now()}
}

// BeginAsOf is Begin for a report that describes one point in time. An owner that was read after
// that time is not refreshed.
func (r *Reader) BeginAsOf(namespace string, asOf Ticket) *Reads {
	reads := r.Begin(namespace)
	reads.asOf = asOf
	return reads
}

// Get returns an object from the first of these sources that has it. The object is shared and must not be modified.
//
//  1. A read that began after this review did.
//  2. The owner cache, for any kind but HelmRelease. See revalidate.
//  3. The release cache, which a watch keeps current.
//  4. The API server.
func (r *Reads) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	if err := validateRef(ref); err != nil {
		return nil, err
	}
	if fresh, ok := r.getFresh(ref); ok {
		return fresh.object, fresh.err
	}

	key := flightKey{requester: r.namespace, objectKey: objectKeyOf(ref)}
	if cached, ok := r.reader.cache.get(ref); ok && ref.GroupKind != lineage.HelmRelease {
		return r.revalidate(ctx, ref, key, cached)
	}

	object, hit := r.reader.getCached(ref)
	r.reader.observer.Memo(hit) // reports the cache hit or miss
	if hit {
		return object, nil
	}

	return r.readShared(ctx, ref, key, func(ctx context.Context) (readResult, error) {
		// Another read may have filled the cache since the lookup above.
		if object, hit := r.reader.getCached(ref); hit {
			return readResult{object: object}, nil
		}
		return r.reader.readLive(ctx, r.namespace, ref), nil
	})
}

// Limits on how a cached owner is refreshed. Its class annotation can change, unlike the
// owner references that are the reason to cache owners at all.
const (
	classAnnotationTTL = 5 * time.Second
	refreshTimeout     = time.Second // for all refreshes of one review
)

// revalidate returns a cached owner. If the owner can name a class, it first reads the owner again in two cases:
//
//   - The entry is older than classAnnotationTTL.
//   - The entry is older than that of an object below it, such as a new ReplicaSet of a Deployment.
//
// If that read fails, the cached owner is used, and the next attempt is classAnnotationTTL later.
func (r *Reads) revalidate(ctx context.Context, ref lineage.Ref, key flightKey, cached readResult) (*lineage.Object, error) {
	// A review walks upwards from an object to its owners, so the owners that it has used so far are below this one.
	r.mu.Lock()
	newestBelow := r.newest
	timeLeft := refreshTimeout - r.refreshTime
	r.mu.Unlock()

	isCurrent := func(entry readResult) bool {
		isForReport := r.asOf != Ticket{}
		if isForReport && entry.begun.After(r.asOf) {
			return true // the entry is newer than the time that the report describes
		}

		// checked is the time of the last read or of the last failed refresh.
		hasExpired := time.Since(entry.checked) >= classAnnotationTTL
		isOlderThanChild := entry.checked.Before(newestBelow)
		return !hasExpired && !isOlderThanChild
	}

	canNameClass := namedclass.CountsWhenOwned(cached.object) || !hasController(cached.object)
	hit := !canNameClass || isCurrent(cached)
	r.reader.observer.Memo(hit)
	if hit {
		r.noteRead(cached)
		return cached.object, nil
	}

	ctx, cancel := context.WithTimeout(ctx, timeLeft)
	defer cancel()
	defer r.addRefreshTime(time.Now())
	object, err := r.readShared(ctx, ref, key, func(ctx context.Context) (readResult, error) {
		// Another review may have refreshed the entry in the meantime.
		if entry, ok := r.reader.cache.get(ref); ok && isCurrent(entry) {
			return readResult{object: entry.object}, nil
		}

		read := r.reader.readLive(ctx, r.namespace, ref)
		if isReadFailure(read.err) {
			return readResult{}, read.err // a failed refresh is not a result of this review
		}
		return read, nil
	})
	if isReadFailure(err) {
		r.reader.cache.postpone(ref)
		return cached.object, nil
	}
	return object, err
}

func (r *Reads) addRefreshTime(start time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.refreshTime += time.Since(start)
}

func hasController(object *lineage.Object) bool {
	return slices.ContainsFunc(object.Owners, lineage.IsController)
}

// isReadFailure reports whether err leaves it unknown whether the object exists.
func isReadFailure(err error) bool {
	return err != nil && !errors.Is(err, lineage.ErrNotFound)
}

// noteRead advances r.newest to the time when an owner that this review uses was read. revalidate refreshes an
// owner whose entry is older than that time.
func (r *Reads) noteRead(read readResult) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if read.object != nil && read.at.After(r.newest) {
		r.newest = read.at
	}
}

// getCached looks up a release in the release cache, and any other object in the owner cache. A release with a
// different UID is a miss, because the watch may be behind. A release that does not deploy into the requesting
// namespace is a miss too, so that it is indistinguishable from one that does not exist.
func (r *Reader) getCached(ref lineage.Ref) (*lineage.Object, bool) {
	if isApplicationRef(ref) { // it identifies a release by labels, so the releases must be listed
		var release *lineage.Object
		if index, ok := r.releases.(releaseLister); ok {
			release = ref.Application.Release(index.Releases([]string{ref.Namespace}))
		}
		return release, release != nil
	}

	if ref.GroupKind == lineage.HelmRelease {
		release, ok := r.releases.Release(ref.Namespace, ref.Name)
		if !ok {
			return nil, false
		}
		sameUID := ref.UID == "" || ref.UID == release.UID
		return release, sameUID && !isForeign(ref, release)
	}

	found, ok := r.cache.get(ref)
	return found.object, ok
}

// Live returns a Getter whose results were all read after the review began. It reads each object
// at most once per review.
func (r *Reads) Live() lineage.Getter { return liveGetter{r} }

type liveGetter struct{ reads *Reads }

func (l liveGetter) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	if err := validateRef(ref); err != nil {
		return nil, err
	}

	r := l.reads
	if fresh, ok := r.getFresh(ref); ok {
		return fresh.object, fresh.err
	}

	// Another review may have read it since this one began.
	if fresh, ok := r.reader.cache.get(ref); ok && fresh.begun.After(r.began) {
		r.storeFresh(ref, fresh)
		return fresh.object, nil
	}

	key := flightKey{requester: r.namespace, live: true, objectKey: objectKeyOf(ref)}
	return r.readShared(ctx, ref, key, func(ctx context.Context) (readResult, error) {
		return r.reader.readLive(ctx, r.namespace, ref), nil
	})
}

// getFresh returns the result that storeFresh saved for the object, if any.
func (r *Reads) getFresh(ref lineage.Ref) (readResult, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	read, ok := r.fresh[objectKeyOf(ref)]
	return read, ok
}

// storeFresh saves the result for this review if the read began after the review did.
func (r *Reads) storeFresh(ref lineage.Ref, read readResult) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !read.begun.After(r.began) {
		return
	}
	if r.fresh == nil {
		r.fresh = map[objectKey]readResult{}
	}
	r.fresh[objectKeyOf(ref)] = read
}

// readShared reads from the API server, sharing the request with concurrent callers for the same key. It also
// saves the result for the rest of this review, and evicts a cache entry that the result shows to be obsolete.
func (r *Reads) readShared(ctx context.Context, ref lineage.Ref, key flightKey, fn func(context.Context) (readResult, error)) (*lineage.Object, error) {
	// A live read may share only a request that began after the review. With the zero Ticket, any running one will do.
	var since Ticket
	if key.live {
		since = r.began
	}
	read, err := r.reader.flights.Do(ctx, key, since, fn)
	if err != nil {
		return nil, wrapReadError(ref, err)
	}

	r.storeFresh(ref, read)
	r.noteRead(read)

	// Evict a cached owner that has been deleted, or replaced by another with the same name.
	replaced := read.object != nil && read.object.UID != ref.UID
	if replaced || errors.Is(read.err, lineage.ErrNotFound) {
		r.reader.cache.remove(ref)
	}
	return read.object, read.err
}

// isForeign reports whether a Flux label names a release that has nothing to do with the labelled object. ref.Into is
// the namespace of that object. A foreign release is not in that namespace, and does not deploy into it either.
func isForeign(ref lineage.Ref, release *lineage.Object) bool {
	isFromFluxLabel := ref.Into != ""
	return isFromFluxLabel && release.Namespace != ref.Into && !release.DeploysInto(ref.Into)
}

func objectKeyOf(ref lineage.Ref) objectKey {
	return objectKey{GroupKind: ref.GroupKind, namespace: ref.Namespace, name: ref.Name, application: ref.Application}
}

// wrapReadError adds the name of the object to err.
func wrapReadError(ref lineage.Ref, err error) error {
	if ref.GroupKind == lineage.HelmRelease {
		return fmt.Errorf("read release %s/%s: %w", ref.Namespace, ref.Name, err)
	}
	return fmt.Errorf("read owner %s: %w", ref, err)
}
