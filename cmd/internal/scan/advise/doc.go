// Package advise is the fifth stage of a scan. It describes each finding, and is the only place that turns the cause of a
// finding into fixes, for every command and page.
//
//	findings.go, pending.go   what is wrong, in words; cause.go has the same as data
//	no_node.go                the fixes for a Pod that finds no node
//	search*.go                the edits of a workload that a trial can make
//	untried.go                the fixes that follow from a cause alone, such as a node
//	verdicts.go               the fixes of the server's verdict, completed with what a scan knows
//	change.go                 the fixes for what only a comparison of two scans shows
//	conversion.go             the edit that replaces hand-written constraints with a class; by_hand.go finds them
//	offer.go                  sorts fixes, tries the first, and alone decides which patches and commands are printed
//
// docs/reference/messages.md#fixes says how fixes are ordered, and when a fix has a command.
//
// # Changes
//
// The correction of a change (CorrectChange) comes from comparing the policy and the nodes before and after it; see
// package correction. It is not simulated.
//
// # Tolerations and other classes
//
// A toleration or another class opens more nodes to a workload, so a successful simulation is not enough to
// advise one. A toleration is advised only if the change adds that taint, the workload tolerated it before, or
// all nodes that it asks for have it. A NoExecute taint needs more care, because an admin may be emptying the node.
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
