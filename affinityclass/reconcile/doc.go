// Package reconcile contains the controllers that run only on the server's leader. They maintain
// the status and in-use finalizer of AffinityClasses, the status of AffinityExemptions,
// NamespaceAffinity objects, PolicyReports and placement records.
//
// They also keep the class of each HelmRelease current, for example when its parent's class
// changes. They never derive a class themselves. Instead they "touch" the release: they patch an
// annotation, which sends it through admission again. They also record Events on a
// release whose class does not reach its Pods.
//
// The controllers read the replica's state.State. The server passes changes to them through
// Changes, Usage, Children, Closed and ReleaseChecks.
package reconcile
