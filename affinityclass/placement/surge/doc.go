// Package surge builds the placeholder Pod that reserves capacity before a node is drained, and
// checks whether the evicted Pods could use that capacity.
//
// Reserve sizes the placeholder: by default the total requests of the node's Pods, or optionally a
// whole node. Audit finds the nodes that fit the placeholder, and uses package placement to check
// whether the evicted Pods can run there or anywhere else.
//
// A whole-node placeholder makes it less likely that a node accepts the placeholder and then
// rejects a Pod, but does not rule that out. The audit lists the remaining cases.
//
// The package is deterministic and changes neither its inputs nor the cluster. affinityctl prints
// the result for an operator to act on.
//
// # The placeholder
//
// The placeholder selects the nodes that the replacements could use. It tolerates a lasting taint of the drained node
// if one replacement does, and another taint only if every replacement does. If the default class of its namespace
// would break that rule, or lacks the right nodes, the placeholder names another class. If no class of that namespace
// works, there is no placeholder.
//
// Its requests are capped at what the drained node has left beside its DaemonSet, per-node and static Pods. A whole-node
// placeholder requests exactly that, so neither form makes an autoscaler choose a larger type of node. If nothing is
// left of a needed resource, there is no placeholder.
//
// # What replaces an evicted Pod
//
// The replacement comes from the controller's template, so it gets the current class, and loses an in-place resize.
// Other mutating webhooks are assumed to add the same fields again. A Pod of a StatefulSet that is older than the
// template gets only the template's containers and requests. If it has another container, a webhook may add that again,
// so its verdict is at best MayBePlaced.
//
// The running Pod is copied instead if an operator owns it, its ordinal is below its StatefulSet's partition, or its
// controller was not read. Its verdict is then at best MayBePlaced if it was modified after its creation, or if the
// user may not read its controller.
//
// # Pods that are not replaced
//
// These Pods are evicted, and count against PodDisruptionBudgets, but need no other node: a per-node Pod of an
// operator, a terminating Pod that its workload no longer needs, the Pod of a Job that the eviction would fail, and the
// Pod of a workflow or build. The verdict is at best MayBePlaced if that cannot be determined: for a Job that is
// unreadable or treats the exit codes 137 and 143 differently, an Argo Workflows step with retries, and any other
// operator's Pod with restartPolicy: Never.
package surge
