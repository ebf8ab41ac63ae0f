package compare

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file finds what a change does to the nodes of a DaemonSet.

// daemonNodesOf returns what a comparison needs of a DaemonSet's Pod or template, or nil. A template counts only in place
// of Pods that the input lacks. If the template is denied, the DaemonSet may really have no Pods to lose.
func daemonNodesOf(it *admit.Item) *admit.DaemonNodes {
	standsForPods := !it.Workload.HasPods() && it.Verdict != review.Denied
	if it.IsPod() || standsForPods {
		return it.DaemonNodes
	}
	return nil
}

// lostNode is a node that a DaemonSet gives up.
type lostNode struct {
	name string
	admit.Departure
}

func (l *lostNode) String() string {
	cause := "node " + l.name + " would no longer match its template"
	if l.Taint != nil {
		cause = fmt.Sprintf("it would not tolerate the taint %s of node %s", l.Taint.ToString(), l.name)
	}

	if l.When == admit.Now {
		return cause + ", so the DaemonSet deletes the Pod there"
	}
	return "at its next rollout, " + cause + ", so the DaemonSet loses the Pod there"
}

// findLostNode returns a node that the DaemonSet of a Pod or template gives up earlier than it would without the change, or
// nil. A deleted node has no Departure after the change, so it is not a loss.
func findLostNode(s *inventory.Subject, before, after Assessment) *lostNode {
	was, is := before.details().daemonNodes, after.details().daemonNodes
	if was == nil || is == nil {
		return nil
	}

	// A template stands for the Pods on all nodes that its DaemonSet would keep without the change.
	nodes := []string{s.Node}
	if !s.IsPod() {
		nodes = slices.Sorted(maps.Keys(was.Departures))
		nodes = slices.DeleteFunc(nodes, func(node string) bool { return was.Departures[node].When != admit.Never })
	}
	leavesEarlier := func(node string) bool { return is.Departures[node].When > was.Departures[node].When }
	at := slices.IndexFunc(nodes, leavesEarlier)
	if at < 0 {
		return nil
	}
	return &lostNode{nodes[at], is.Departures[nodes[at]]}
}

// goesWithItsNodes reports whether a DaemonSet has no node left because the change deletes all that it runs on. Its
// controller then wants no Pod, so nothing is Pending.
func goesWithItsNodes(scan Scan, it *admit.Item) bool {
	c, failure := scan.Cluster, scan.Restarts.Of(it).Failure
	if failure == nil || !failure.NoDaemonNodes || !c.IsAfterChange() {
		return false
	}

	ranOnDeletedNode := slices.ContainsFunc(c.Change.Nodes, func(node inventory.NodeChange) bool {
		return node.After == nil && constraints.NewMatcher(failure.Pod)(node.Before) && constraints.ToleratesLastingTaints(failure.Pod, node.Before)
	})
	runsElsewhere := slices.ContainsFunc(it.Workload.Pods(), func(pod *admit.Item) bool { return c.Node(pod.Node) != nil })
	return ranOnDeletedNode && !runsElsewhere
}

// findChangedDelivery returns a doubt if a DaemonSet may get other nodes because its chart starts or stops getting a class.
// Only rendering the chart would show whether it applies the class there. Otherwise it returns nil.
func findChangedDelivery(before, after Assessment) *doubt {
	nodesBefore, nodesAfter := before.details().daemonNodes, after.details().daemonNodes
	if nodesBefore == nil || nodesAfter == nil {
		return nil
	}

	switch was, is := nodesBefore.Delivery, nodesAfter.Delivery; {
	case is.LeavesClass != "" && was.Form != "":
		return &doubt{advise.OfLostDelivery(is.LeavesClass), doubtedPod{class: is.LeavesClass}}
	case is.NarrowsTo != "" && (is.Form != was.Form || is.FollowsClass):
		return &doubt{advise.OfNewDelivery(is.NarrowsTo, is.Outside), doubtedPod{class: is.NarrowsTo}}
	}
	return nil
}

// findLostInjection returns a doubt if a DaemonSet keeps its class, but its next rollout would spread it beyond that class
// because injection is off. The verdict is about the stored template, and so does not show that. Otherwise it returns nil.
func findLostInjection(before, after Assessment) *doubt {
	was, is := before.details().daemonNodes, after.details().daemonNodes
	if was == nil || is == nil || after.Class == "" || !before.Injected || after.Injected || is.Gained <= was.Gained {
		return nil
	}
	return &doubt{advise.OfLostInjection(after.Class, is.Gained), doubtedPod{class: after.Class}}
}

// adviseOnReservations returns the advice for each DaemonSet of a workload whose template does not exclude
// reserved nodes that are yet to join the cluster.
func adviseOnReservations(w *admit.Workload, adviser *advise.ForChange) map[*admit.DaemonNodes]*advise.Advice {
	found := map[*admit.DaemonNodes]*advise.Advice{}
	for _, it := range w.Items {
		if nodes := it.DaemonNodes; nodes != nil && nodes.Reservations.AwaitsNodes && found[nodes] == nil {
			found[nodes] = new(adviser.OnReservations(it))
		}
	}
	return found
}

// addsReservation reports whether the change would get the Pods of a DaemonSet denied on nodes that are yet to join.
func (c *Change) addsReservation() bool {
	was, is := c.Before.details().daemonNodes, c.After.details().daemonNodes
	if was == nil || is == nil || !is.Reservations.AwaitsNodes {
		return false
	}
	isNew := func(class string) bool { return !slices.Contains(was.Reservations.Classes, class) }
	return slices.ContainsFunc(is.Reservations.Classes, isNew)
}
