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
// The placeholder is named surge-NODE, and meets the restricted Pod Security Standard. It selects the nodes
// that the replacements of the evicted Pods could use, and stops autoscalers from removing the node that it
// runs on. It tolerates the taints of the drained node, except those for node conditions, autoscalers and
// maintenance.
//
// If the policy of the placeholder's namespace would keep the placeholder off the nodes that it selects, the
// command gives the placeholder a class annotation. For reserved nodes, use -n to create the placeholder in a
// namespace that may use them.
//
// The placeholder never requests more than the drained node's limit, which is its allocatable resources minus
// the requests of its DaemonSet, per-node and static Pods. With --whole-node, the placeholder requests
// exactly that limit. An empty node of the same type has room for that placeholder, so its requests never
// make an autoscaler choose a larger type.
//
// If the limit for a needed resource is zero or less, the command produces no placeholder, although a node of
// another type, or one with fewer DaemonSets, may still have room.
//
// A whole-node placeholder can still fit on an occupied node that is larger, has fewer DaemonSets, or runs
// only Pods without requests. --require-same node.kubernetes.io/instance-type excludes larger nodes, but
// leaves no fallback if that type is unavailable.
//
// # What replaces an evicted Pod
//
// The commands drain and maintain predict the Pod that the controller would create now, from its template.
// The replacement therefore gets the current class. It also gets the resources in the template, even if the
// running Pod was resized in place. The commands assume that other mutating webhooks would add again what
// they added to the running Pod.
//
// In three cases, the commands use a copy of the running Pod instead of a template: an operator owns the Pod,
// its ordinal is below its StatefulSet's partition, or the snapshot lacks its controller. The verdict is then
// at best MayBePlaced if the Pod was modified after its creation. If you may not read the Pod's controller,
// the commands also use a copy, and the verdict is at best MayBePlaced even for an unmodified Pod.
//
// # Pods that are not replaced
//
// DaemonSet, static and finished Pods stay where they are. The following Pods are evicted, and count against
// PodDisruptionBudgets, but need no other node:
//
//   - A per-node Pod of an operator, such as a Kruise DaemonSet or a Longhorn InstanceManager.
//   - A terminating Pod whose workload no longer needs it.
//   - The Pod of a Job that the eviction would fail, because of its backoff limit or podFailurePolicy. To let
//     a Job survive evictions, add a podFailurePolicy rule that ignores the condition DisruptionTarget.
//   - The Pod of an Argo Workflow, Tekton TaskRun, SparkApplication, GitHub runner or OpenShift Build. The
//     commands do not read the retry settings of these owners.
//
// The commands cannot determine whether the following Pods are replaced, so their verdict is at best
// MayBePlaced:
//
//   - The Pod of a Job that could not be read, or whose podFailurePolicy treats the exit codes 137 and 143
//     differently.
//   - An Argo Workflows step that has retries.
//   - A Pod with restartPolicy: Never that belongs to any other operator.
package surge
