// Package advise is the fifth stage of a scan. It writes the text of each finding, and chooses its fixes.
// Other files propose fixes. offer.go sorts them with fix.Order, tries the first, and alone decides which patches
// and commands a report prints.
//
// docs/reference/messages.md#fixes says how fixes are ordered, and when a fix has a command.
//
// # Changes
//
// The correction of a change (CorrectChange) comes from comparing the policy and the nodes before and after
// it. It is not simulated, and exists only for a line that the change drops or misspells. If a change has no other fix,
// package compare adds a general one from last_resort.go.
//
// # Tolerations and other classes
//
// A toleration or another class opens more nodes to a workload, so a successful simulation is not enough to
// advise one. A toleration is advised only if the change adds that taint, the workload tolerated it before, or
// all nodes of its class have it. A NoExecute taint needs more care, because an admin may be emptying the node.
// Another class is advised only if the present class is the cause, or the workload needs a device, a volume or
// the nodes of the other class. If no other node suits the Pod, that class is advised even while it is full.
//
// # Commands
//
// offerPatch says when a fix gets a command. These limits apply too:
//
//   - An edit of a HelmRelease, an operator's resource or a misspelled key cannot be simulated. Nor can any
//     edit if the user may not read the nodes, the volumes or the Pods of other namespaces.
//   - No command deletes a running Pod or a workload, changes a namespace's allowed classes or the namespaces
//     of a class, uncordons a node, or exempts Pods that could reach nodes which are reserved for others.
//   - No command edits a DaemonSet. One restarts it only before reserved nodes join, if it keeps its nodes.
package advise
