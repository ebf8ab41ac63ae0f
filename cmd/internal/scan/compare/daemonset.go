package compare

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file finds what a change does to the nodes of a DaemonSet. Its functions get the Assessments of one Pod or
// template before and after the change, of which there is one for each account that may create the Pod.

// assessedDaemonNodes returns what a DaemonSet does with its Pod on each node, or nil for another kind of workload. That does
// not depend on the account.
func assessedDaemonNodes(byAccount []Assessment) *admit.DaemonNodes {
	return byAccount[0].details().daemonNodes
}

// daemonNodesOf returns what a comparison needs of a DaemonSet's Pod or template, or nil. A template counts only in place
// of Pods that the input lacks. If the template is denied, the DaemonSet may really have no Pods to lose.
func daemonNodesOf(it *admit.Item) *admit.DaemonNodes {
	standsForPods := !it.Workload.HasPods() && it.Verdict != review.Denied
	if it.IsPod() || standsForPods {
		return it.DaemonNodes
	}
	return nil
}

// markLostNode sets the Mismatch of each Assessment after the change, if the subject's DaemonSet gives up a node
// earlier than it would without the change. A deleted node has no Departure after the change, so it is not a loss.
func markLostNode(s *inventory.Subject, before, after []Assessment) {
	was, is := assessedDaemonNodes(before), assessedDaemonNodes(after)
	if was == nil || is == nil {
		return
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
		return
	}

	for i := range after {
		after[i].Mismatch = describeDeparture(nodes[at], is.Departures[nodes[at]])
	}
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

func describeDeparture(node string, departure admit.Departure) string {
	cause := "node " + node + " would no longer match its template"
	if departure.Taint != nil {
		cause = fmt.Sprintf("it would not tolerate the taint %s of node %s", departure.Taint.ToString(), node)
	}

	if departure.When == admit.Now {
		return cause + ", so the DaemonSet deletes the Pod there"
	}
	return "at its next rollout, " + cause + ", so the DaemonSet loses the Pod there"
}

// markChangedDelivery sets the Unknown of each Assessment after the change, if a DaemonSet may get other nodes because
// its chart starts or stops getting a class. Only rendering the chart would show whether it applies the class there.
func markChangedDelivery(before, after []Assessment) {
	nodesBefore, nodesAfter := assessedDaemonNodes(before), assessedDaemonNodes(after)
	if nodesBefore == nil || nodesAfter == nil {
		return
	}

	var class string
	var advice advise.Advice
	switch was, is := nodesBefore.Delivery, nodesAfter.Delivery; {
	case is.LeavesClass != "" && was.Form != "":
		class, advice = is.LeavesClass, advise.OfLostDelivery(is.LeavesClass)
	case is.NarrowsTo != "" && (is.Form != was.Form || is.FollowsClass):
		class, advice = is.NarrowsTo, advise.OfNewDelivery(is.NarrowsTo, is.Outside)
	default:
		return
	}

	for i := range after {
		after[i].setUnknown(advice, doubtedPod{class: class})
	}
}

// adviseOnReservations returns the advice for each DaemonSet of a workload whose template does not exclude
// reserved nodes that are yet to join the cluster.
func adviseOnReservations(scan Scan, w *admit.Workload) map[*admit.DaemonNodes]*advise.Advice {
	found := map[*admit.DaemonNodes]*advise.Advice{}
	for _, it := range w.Items {
		nodes := it.DaemonNodes
		if nodes == nil || !nodes.Reservations.AwaitsNodes || found[nodes] != nil {
			continue
		}

		advice := advise.OfReservations(scan.Diagnosis, scan.Trials, it)
		if first := &advice.Fixes[0]; first.Kind == fix.Recreate {
			first.Text = "apply the change first, and then " + first.Text
		}
		found[nodes] = &advice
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
