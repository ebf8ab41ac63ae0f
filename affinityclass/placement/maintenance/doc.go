// Package maintenance plans how to drain several nodes and return them to service, one or a few at
// a time. The plan gives the order, the capacity to reserve before each drain, where the Pods go,
// and what blocks it.
//
// Unless the plan is rolling, a node receives no Pods until its maintenance is done, so no Pod
// moves twice. Each step accounts for the earlier ones. A predicted placement is marked as sure
// only if it holds wherever kube-scheduler puts the other Pods.
//
// The package is deterministic and changes nothing in the cluster. affinityctl prints the plan for
// an operator to carry out.
package maintenance
