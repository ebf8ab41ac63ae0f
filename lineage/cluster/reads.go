package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
)

// This file looks up owner objects for one admission request, from the cache or from the API
// server.

// objectKey identifies an object. The namespace is that of the referring object.
type objectKey struct {
	schema.GroupKind
	namespace, name string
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
	began     Ticket

	mu    sync.Mutex
	fresh map[objectKey]readResult // read since the review began
}

var _ lineage.Getter = (*Reads)(nil)

// Begin returns the Getter for one review of an object in the namespace. Its Live method returns
// only data that was read after this call.
func (r *Reader) Begin(namespace string) *Reads {
	return &Reads{reader: r, namespace: namespace, began: Now()}
}

// Get returns an object from the release cache or the owner cache, or else from the API server.
// The object is shared and must not be modified.
func (r *Reads) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	if err := validateRef(ref); err != nil {
		return nil, err
	}
	if own, ok := r.getFresh(ref); ok {
		return own.object, own.err
	}
	object, hit := r.reader.getCached(ref)
	r.reader.observer.Memo(hit)
	if hit {
		return object, nil
	}
	key := flightKey{requester: r.namespace, objectKey: objectKeyOf(ref)}
	return r.readShared(ctx, ref, key, func(ctx context.Context) (readResult, error) {
		// Another read may have filled the cache since the lookup above.
		if object, hit := r.reader.getCached(ref); hit {
			return readResult{object: object}, nil
		}
		return r.reader.readLive(ctx, r.namespace, ref), nil
	})
}

// getCached looks in the release cache and the owner cache. A release with a different UID is a
// miss, because the watch may be behind. A release that does not deploy into the requesting
// namespace is a miss too, so that it is indistinguishable from one that does not exist.
func (r *Reader) getCached(ref lineage.Ref) (*lineage.Object, bool) {
	if ref.GroupKind == lineage.HelmRelease {
		release, ok := r.releases.Release(ref.Namespace, ref.Name)
		return release, ok && (ref.UID == "" || ref.UID == release.UID) && !isForeign(ref, release)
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
	if own, ok := r.getFresh(ref); ok {
		return own.object, own.err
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

func (r *Reads) getFresh(ref lineage.Ref) (readResult, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	own, ok := r.fresh[objectKeyOf(ref)]
	return own, ok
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

// readShared reads from the API server, sharing the request with concurrent callers for the same key.
func (r *Reads) readShared(ctx context.Context, ref lineage.Ref, key flightKey, fn func(context.Context) (readResult, error)) (*lineage.Object, error) {
	var since Ticket
	if key.live {
		since = r.began
	}
	read, err := r.reader.flights.Do(ctx, key, since, fn)
	if err != nil {
		return nil, wrapReadError(ref, err)
	}
	r.storeFresh(ref, read)
	if errors.Is(read.err, lineage.ErrNotFound) || read.object != nil && read.object.UID != ref.UID {
		r.reader.cache.remove(ref)
	}
	return read.object, read.err
}

// isForeign reports whether the release is outside the namespace ref.Into and does not deploy into it.
func isForeign(ref lineage.Ref, release *lineage.Object) bool {
	return ref.Into != "" && release.Namespace != ref.Into && !release.DeploysInto(ref.Into)
}

func objectKeyOf(ref lineage.Ref) objectKey {
	return objectKey{GroupKind: ref.GroupKind, namespace: ref.Namespace, name: ref.Name}
}

// wrapReadError adds the name of the object to err.
func wrapReadError(ref lineage.Ref, err error) error {
	if ref.GroupKind == lineage.HelmRelease {
		return fmt.Errorf("read release %s/%s: %w", ref.Namespace, ref.Name, err)
	}
	return fmt.Errorf("read owner %s: %w", ref, err)
}
