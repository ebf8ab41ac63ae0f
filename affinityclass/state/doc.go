// Package state holds the cluster data that admission decisions and previews read: AffinityClasses,
// exemptions, Tenants, namespaces, HelmReleases, nodes, scheduled Pods, and the other objects that
// affect placement.
//
// A State changes only through Set and Gone. Package feed calls them with objects from a cluster,
// and package files with objects from manifests. This package has the registry of supported kinds,
// which defines how each kind is decoded, which fields are kept, and what it updates. A kind that
// could not be read is recorded as Unread, and callers that depend on it get that error instead of
// an incomplete result.
//
// The package uses no client, logger, clock or randomness. It fills the snapshots of packages
// policy and placement, which webhook/review reads.
package state
