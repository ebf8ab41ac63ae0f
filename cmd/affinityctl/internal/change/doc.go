// Package change predicts what applying or deleting some documents does to existing workloads. The commands impact,
// "why -f" and "preview -f" all use it, so that they agree.
//
// A Change has three groups of documents: policies (classes, exemptions, Tenants, Namespaces and Nodes), applications
// (HelmReleases, Cozystack applications and workloads), and others. Evaluate merges them with the stored objects, with
// package apply, and scans the cluster before and after. Package regression then decides whether the change passes.
//
// Applying a file can have several results if it is unclear whether an omitted field is removed. The most probable
// result is called "likely".
//
// If the other result would be worse for a workload, that workload is unknown. The user can settle the question by
// writing the field in the file, or by setting it to null.
//
// # Assumptions
//
//   - A change to any field of a Pod template starts a rollout. A default that the manifest omits is no change.
//   - A changed Pod template gets the constraints that other admission plugins added to its running Pods, except in a
//     DaemonSet.
//   - Objects may follow each other without "---", because "kubectl taint" prints them that way. Only "impact" reads
//     them all. Other commands read the last, as "kubectl apply" does.
//
// # What is not evaluated
//
// Helm test Pods, existing PersistentVolumeClaims, unchanged objects and the kinds in harmless_kinds.go are skipped
// with a note. So is a custom resource that is no workload. It counts as one if it owns Pods, or if its new or its
// stored version names a class or has fields of a Pod. The unused claims of an idle operator resource or of a
// scaled-down StatefulSet are not checked.
//
// Any other change that the scan does not model makes the result unknown, because it could stop a Pod. Examples are
// a lowered ResourceQuota, an edited RuntimeClass, a Flux Kustomization, and the deletion of a
// CustomResourceDefinition.
package change
