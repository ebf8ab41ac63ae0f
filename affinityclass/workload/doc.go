// Package workload finds the Pod templates inside Kubernetes objects.
//
// [Find] handles the built-in workloads. A [Table] describes where the custom resources of
// operators keep the scheduling fields of their Pods, and [Operators] returns the default table.
// The package does no I/O and decodes only the fields along each path.
package workload
