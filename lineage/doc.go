// Package lineage follows an object's owner references and Flux labels up to the
// HelmRelease that deployed it. If there is no such release, the [Outcome] gives the reason.
//
// [Trace] guarantees that:
//   - a failed read is reported as [Unknown], never as [Unmanaged];
//   - the work is bounded, however many owners an object lists;
//   - the same responses from the [Getter] produce the same outcome.
//
// Package lineage/cluster implements Getter for a live cluster, and affinityclass/manifest
// implements it for files. Package webhook/review turns an Outcome into a verdict. That
// package also exempts mirror Pods, because only it knows who sent the request.
//
// This package uses no clock, logger or API client. It never modifies an [Object], so a
// Getter may return the same Object to all callers.
//
// # Limits
//
// Anyone who can write an object can write its Flux labels. A tenant who creates Pods
// directly can therefore claim another release in the same namespace, or none, and a
// ReplicaSet adopts any bare Pod that matches its selector. The tenant can also remove the
// owners of a gated Pod before it removes the gates. Lineage is not a security boundary.
// Tenants are confined by their allowed classes, which depend only on the namespace.
package lineage
