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
// docs/operations/maintenance.md says how a placeholder is sized, and which Pods are replaced.
package surge
