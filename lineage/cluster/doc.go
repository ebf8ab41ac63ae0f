// Package cluster implements [lineage.Getter] for a live cluster, with caching, per-namespace
// rate limits and deduplication of concurrent reads.
//
// A walk over cached owners makes no API request. A new owner costs one request, however many
// Pods wait for it. [Reads.Live] returns only data read after the review began, so that a denial
// never rests on a cache. A failed read is never reported as "not found".
//
// # Caches
//
// HelmReleases come from a watch ([Releases]) that runs on every server replica. Watching every
// other kind would be too expensive, so other owners are read on demand and cached for a limited
// time. The key is namespace, kind, name and UID; the UID alone would let one namespace claim an
// owner from another. Failures are not cached, except that an unserved kind is cached for 30 s.
//
// # Fairness
//
// Each namespace has its own token bucket and concurrency limit for live reads ([Share]), so a
// noisy namespace cannot starve the reviews of others. [Group] deduplicates concurrent reads.
//
// # Special cases
//
// Secrets are never read, because RBAC cannot grant access to their metadata alone. A Secret
// owner yields [lineage.ErrForbidden].
//
// An API server that is still starting may forbid a read or omit a kind. Such responses are
// treated as temporary failures. So is the loss of a whole role, with [Options.MayReadWorkloads].
//
// The package never writes to the cluster, logs or records metrics; see [Observer].
package cluster
