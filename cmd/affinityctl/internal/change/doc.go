// Package change predicts what applying or deleting some documents does to existing workloads. The commands impact,
// "why -f" and "preview -f" all use it, so that they agree.
//
// A Change has three groups of documents: policies (classes, exemptions, Tenants, Namespaces and Nodes), applications
// (HelmReleases, Cozystack applications and workloads), and others. Evaluate merges them with the stored objects, with
// package apply, and scans the cluster before and after. Package regression then decides whether the change passes.
//
// Applying a file can have several results if it is unclear whether an omitted field is removed. The most probable
// result is called "likely".
package change
