package scan

import (
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Owners holds workloads that were listed in advance. Nearly every Pod is owned by one, and one list
// request costs about as much as one get.
type Owners struct {
	known map[owners.Key]*lineage.Object
}

// Owner returns the object that ref names. It returns false if the object was not listed or has a
// different UID.
func (o *Owners) Owner(ref lineage.Ref) (*lineage.Object, bool) {
	found, ok := o.known[owners.Key{GroupKind: ref.GroupKind, Namespace: ref.Namespace, Name: ref.Name}]
	return found, ok && ref.UID != "" && found.UID == ref.UID
}

// CachedOwners returns a review.Begin, which gives each admission review its reader of owners. These readers share a cache,
// even for the reads that a review wants uncached. An audit describes one point in time, and everything in its
// cache was read after it began, so a second read would only be slower. Admission differs: its cache can be older
// than the request, so it reads again before it denies.
func CachedOwners(reader *cluster.Reader, listed *Owners) review.Begin {
	return owners.Cached(reader, listed)
}
