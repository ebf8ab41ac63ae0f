package owners

import (
	"context"
	"errors"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Listed holds workloads that were listed in advance. Nearly every Pod is owned by one, and one list request costs about
// as much as one get.
type Listed map[Key]*lineage.Object

// Cached returns a review.Begin, which is the function that gives each admission review its reader of owners. These
// readers share one cache. They return a listed or cached owner even if a review asks for a live (uncached) read.
//
// A scan describes one point in time, and everything in its cache was read after it began, so a second read would only be
// slower. Admission differs: its cache can be older than the request, so it reads again before it denies.
func Cached(reader *cluster.Reader, listed Listed) review.Begin {
	cache, err := lru.New[lineage.Ref, readResult](maxCachedReads)
	if err != nil {
		panic(err) // the size is positive: cannot happen
	}
	began := cluster.Now()
	return func(namespace string) review.Reads {
		return cachedReads{reads: reader.BeginAsOf(namespace, began), listed: listed, cache: cache}
	}
}

// cachedReads serves one review. All reviews of one call of Cached share listed and cache.
type cachedReads struct {
	reads  *cluster.Reads
	listed Listed
	cache  *lru.Cache[lineage.Ref, readResult]
}

func (c cachedReads) Live() lineage.Getter { return c }

// Get returns a listed or cached owner, or reads it. It caches only what the underlying reader does
// not: objects referenced without a UID, such as releases, and errors that will not go away.
func (c cachedReads) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	listed, isListed := c.listed[Key{ref.GroupKind, ref.Namespace, ref.Name}]
	if isListed && ref.UID != "" && listed.UID == ref.UID {
		return listed, nil
	}
	if found, ok := c.cache.Get(ref); ok {
		return found.object, found.err
	}

	object, err := c.reads.Get(ctx, ref)
	isPermanent := errors.Is(err, lineage.ErrNotFound) || errors.Is(err, lineage.ErrForbidden) || errors.Is(err, lineage.ErrNoKind)
	foundByName := err == nil && ref.UID == ""
	if isPermanent || foundByName {
		c.cache.Add(ref, readResult{object, err})
	}
	return object, err
}

type readResult struct {
	object *lineage.Object
	err    error
}

// maxCachedReads bounds the cache, because a tenant can cause any number of lookups through labels.
const maxCachedReads = 16384
