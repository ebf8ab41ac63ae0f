package advise

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	resourcehelpers "k8s.io/component-helpers/resource"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// This file has the fixes that follow from a cause alone. No trial can make them, because they change nodes, requests or
// data, so none has a patch or a command. A cause without a known fix gets none.

// ForStage returns the fixes for a Pod that is not part of a scan, and that a filter of the scheduler rejects on its most
// suitable node.
func ForStage(stage string) []fix.Fix {
	return untriedFixes(factOfReason(nil, nodelimit.Limit{}, &placement.Reason{Stage: stage}))
}

// factOfReason returns the fact for a Pod of which only the filter that rejects it is known. The Item may be nil.
func factOfReason(it *admit.Item, limit nodelimit.Limit, reason *placement.Reason) *diagnose.Fact {
	cause := restart.CauseOfReason(reason)
	failure := &restart.Failure{Cause: cause, Reason: reason}
	return &diagnose.Fact{Item: it, Limit: limit, Cause: cause, HasPinnedVolume: true, Restart: restart.Prediction{Failure: failure}}
}

// untriedFixes returns the fixes for the Cause of a fact, which may have no Item.
func untriedFixes(f *diagnose.Fact) []fix.Fix {
	c, reason := f.Cause, &placement.Reason{}
	if failure := f.Restart.Failure; failure != nil && failure.Reason != nil {
		reason = failure.Reason
	}
	one := func(found fix.Fix) []fix.Fix { return []fix.Fix{found} }

	// The API server rejects the Pod, or a node cannot serve it.
	switch {
	case c.MissingPriorityClass != "":
		return one(CreatePriorityClass(c.MissingPriorityClass))
	case c.Kind == restart.CauseQuota:
		return one(fixQuota(f, reason))
	case c.LacksDriver:
		return one(RunDriver(c.Term, "on those nodes"))
	case len(c.Rivals) > 0 && (c.Kind != restart.CauseAffinity || f.IsShortage()):
		return one(makeRoom(f))
	case reason.Stage == placement.StageNodeName && f.Item == nil:
		return one(correct("remove spec.nodeName from its template"))
	case reason.Stage == placement.StageHostPorts && c.Kind == restart.CauseOther:
		return freeHostPort(f)
	case reason.Stage == placement.StageDevices && !runsOnEachNode(f):
		return one(addNode(f, "a node with free devices for its resource claims"))
	}

	switch c.Kind {
	case restart.CauseCapacity:
		return one(makeRoom(f))
	case restart.CauseResource:
		return fitSize(f, reason)
	case restart.CauseRollout:
		return changeStrategy(f)
	case restart.CauseCordon:
		return uncordon(f)
	case restart.CauseTaint:
		return avoidTaint(f)
	case restart.CauseSelector:
		return selectNode(f)
	case restart.CauseVolume:
		return reachVolume(f, reason)
	case restart.CauseSpread, restart.CauseAntiAffinity:
		return addDomain(f, reason)
	case restart.CauseAffinity:
		return one(correct("run the Pods that its Pod affinity selects on a node that it can use, or make that affinity a preference"))
	}
	return nil
}

// addNode returns the fix that adds nodes, such as "a node with zone=a". If an autoscaler should have added them, the fix is
// to find out why it has not.
func addNode(f *diagnose.Fact, nodes string) fix.Fix {
	text := "add " + nodes
	if f.Limit.HasClasses() {
		text += " to " + f.Limit.String()
	}
	isEmpty := f.Cause != nil && f.Cause.Kind == restart.CauseNoNode
	return unlessAutoscaled(fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: text}, f.Growth, isEmpty)
}

// runsOnEachNode reports whether a fact is about a DaemonSet, to which a new node would only add another Pod.
func runsOnEachNode(f *diagnose.Fact) bool {
	return f.Item != nil && (f.Item.IsDaemonPod() || f.Item.DaemonNodes != nil || f.Item.Workload != nil && f.Item.Workload.Kind == inventory.DaemonSet)
}

// makeRoom returns the fix for Pods that would fit on an empty node. It does not subtract the free capacity of the class,
// because that is scattered over nodes on which the Pods do not fit.
func makeRoom(f *diagnose.Fact) fix.Fix {
	if runsOnEachNode(f) {
		return correct("lower its requests until they fit beside the Pods of each node, or exclude the full nodes in its node affinity")
	}
	if f.Item == nil {
		return addNode(f, "a node that it can use and that has room")
	}

	pod, count := podrequest.Pod(f.Item.Request, f.Item.FullSpec), countArriving(f.Item.Workload)
	if failure := f.Restart.Failure; failure != nil && failure.Unplaced > 0 { // the simulation has counted the Pods that find no node
		pod, count = failure.Pod, failure.Unplaced
	}

	requests := resourcehelpers.PodRequests(pod, resourcehelpers.PodResourcesOptions{})
	var amounts []string
	for _, name := range slices.Sorted(maps.Keys(requests)) {
		if amount := requests[name]; !amount.IsZero() {
			amounts = append(amounts, fmt.Sprintf("%s %s", amount.String(), name))
		}
	}

	where := "the class"
	if !f.Limit.HasClasses() {
		where = "the nodes that it can use"
	}
	text, each := "add capacity to "+where+" for 1 more Pod", ", with "
	if count > 1 {
		text, each = fmt.Sprintf("add capacity to %s for %d more Pods", where, count), ", each with "
	}
	if len(amounts) > 0 {
		text += each + strings.Join(amounts[:min(len(amounts), MaxNames)], " and ")
	}
	const isEmpty = false
	return unlessAutoscaled(fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: text}, f.Growth, isEmpty)
}

// MakeRoomForAll takes the place of makeRoom for several workloads that lack room on the same nodes.
var MakeRoomForAll = fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: "add nodes that these workloads can use, before the change",
	Wording: fix.Wording{Remark: declareGrowth + " in their class"}}

// countArriving returns the number of Pods that a workload has yet to start in its class: those that are missing,
// unscheduled or outside the class. It returns at least 1, also for a nil workload.
func countArriving(w *admit.Workload) int {
	if w == nil {
		return 1
	}

	count := w.Missing
	for _, it := range w.Items {
		if it.IsPod() && (!it.IsScheduled() || it.Outside) {
			count++
		}
	}
	return max(count, 1)
}

// fitSize returns the fixes for a Pod that no node fits, even if only DaemonSets run there. More nodes of that kind would
// not help.
func fitSize(f *diagnose.Fact, reason *placement.Reason) []fix.Fix {
	if len(reason.Short) == 0 || len(f.Cause.Taints) > 0 { // with Taints, a node is large enough
		return nil
	}
	short := reason.Short[0]
	quantity := func(amount int64) string { return placement.Amount{Resource: short.Resource, Need: amount}.Short() }

	if short.Have <= 0 { // for example, a device
		if runsOnEachNode(f) {
			return []fix.Fix{correct("select only the nodes that have " + short.Resource + " in its node affinity")}
		}
		return []fix.Fix{addNode(f, "a node with "+quantity(short.Need))}
	}

	lower := correct("lower the requests of its containers to a total of " + quantity(short.Have) + " or less")
	if runsOnEachNode(f) {
		return []fix.Fix{lower.If("if it must run on the small nodes too"), correct("exclude the small nodes in its node affinity")}
	}
	lower = lower.If("if it can run with less")
	larger := addNode(f, "a larger node")
	if !f.Growth.IsRefused() { // an autoscaler adds no larger nodes by itself, so the remark about it does not apply
		larger.Remark = "it needs " + quantity(short.Need) + " free beside the DaemonSets"
	}

	// A workload that runs with these requests today has lost the nodes that it needs.
	runsAsItIs := func(it *admit.Item) bool { return it.IsScheduled() && !it.IsOlder() && !it.IsReplacedByChange() }
	if slices.ContainsFunc(f.Item.Workload.Items, runsAsItIs) {
		return []fix.Fix{larger, lower}
	}
	return []fix.Fix{lower, larger}
}

// fixQuota returns the fix for a Pod that a ResourceQuota rejects.
func fixQuota(f *diagnose.Fact, reason *placement.Reason) fix.Fix {
	if len(reason.Short) == 0 {
		if reason.Remedy != "" { // a container omits a resource, so no quota is large enough
			return correct(reason.Remedy)
		}
		return fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: "raise spec.hard of its ResourceQuota"}
	}

	short := reason.Short[0]
	short.Need *= int64(max(1, f.Restart.Failure.Unplaced))
	return fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: fmt.Sprintf("raise the quota by at least %s, in spec.hard of ResourceQuota %s", short.Short(), reason.Term)}
}

// CreatePriorityClass returns the fix for a Pod whose PriorityClass does not exist.
func CreatePriorityClass(name string) fix.Fix {
	return fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: "create PriorityClass " + name + ", or correct the priorityClassName of the Pod"}
}

// RunDriver returns the fix for nodes that lack a CSI driver. where names those nodes.
func RunDriver(driver, where string) fix.Fix {
	return fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: "run the node plugin of " + driver + " " + where,
		Wording: fix.Wording{Remark: "check the tolerations and the node selector of its DaemonSet"}}
}

func freeHostPort(f *diagnose.Fact) []fix.Fix {
	otherPort := correct("set the hostPort of its container to a port that is free on its nodes")
	if runsOnEachNode(f) {
		return []fix.Fix{otherPort}
	}
	return []fix.Fix{addNode(f, describeCount(f)+" on which its host port is free"), otherPort}
}

// describeCount returns the number of nodes for Pods that need one each, such as "2 nodes".
func describeCount(f *diagnose.Fact) string {
	if failure := f.Restart.Failure; failure != nil && failure.Unplaced > 1 {
		return fmt.Sprintf("%d nodes", failure.Unplaced)
	}
	return "a node"
}

// changeStrategy returns the fix for new Pods that fit only once the old ones are gone.
func changeStrategy(f *diagnose.Fact) []fix.Fix {
	switch {
	case f.Cause.VolumeInUse:
		return []fix.Fix{correct("set spec.strategy to {type: Recreate, rollingUpdate: null}").WithRisk("it is then down during each rollout")}
	case hasSeveralControllers(f.Item):
		return nil
	case f.Item.Workload.Kind == inventory.DaemonSet:
		return []fix.Fix{correct("set its maxSurge to 0 and its maxUnavailable to 1").WithRisk("each node then runs without its Pod for a moment")}
	}
	return []fix.Fix{correct("replace all its Pods at once, for example by scaling it to zero and back").WithRisk("it is down meanwhile")}
}

// uncordon has no command, because only a person knows whether the maintenance is over.
func uncordon(f *diagnose.Fact) []fix.Fix {
	if len(f.Cordoned) == 0 {
		return []fix.Fix{addNode(f, "a node that it can use")}
	}
	node := fix.Object{Kind: state.Node.Kind, Name: f.Cordoned[0]}
	found := fix.Fix{Kind: fix.Uncordon, Actor: fix.Admin, Text: "run kubectl uncordon on it", Object: node}
	return []fix.Fix{found.If("once the maintenance of node " + node.Name + " is over")}
}

// avoidTaint returns the fix for taints that the search has not tolerated. It never advises removing a taint, which may
// reserve its node.
func avoidTaint(f *diagnose.Fact) []fix.Fix {
	switch {
	case f.Item == nil:
		return []fix.Fix{addNode(f, "a node that it can use, without that taint")}
	case runsOnEachNode(f), len(f.Remedy.Taints) == 0: // without Taints, something else rules out those nodes too
		return nil
	case f.Remedy.HasReservingTaint:
		return []fix.Fix{addNode(f, "a node outside the reserved pools")}
	}
	return []fix.Fix{addNode(f, "a node without the taint "+strings.Join(fixbuilder.TaintNames(f.Remedy.Taints), " or "))}
}

// selectNode returns the fix for node constraints that match no node.
func selectNode(f *diagnose.Fact) []fix.Fix {
	if runsOnEachNode(f) {
		return []fix.Fix{{Kind: fix.AddNodes, Actor: fix.Admin, Text: "label the nodes on which it should run, so that they match its " + f.Cause.Term}}
	}
	return []fix.Fix{addNode(f, "a node that matches its "+cmp.Or(f.Cause.Term, "node constraints"))}
}

var moveData = fix.Fix{Kind: fix.MoveData, Actor: fix.User, Text: "move the data: copy it to a new volume inside the class",
	Wording: fix.Wording{Also: "keep the old volume until you have checked the copy"}}

func reachVolume(f *diagnose.Fact, reason *placement.Reason) []fix.Fix {
	switch {
	case reason.Remedy != "": // its claim does not exist
		return []fix.Fix{correct(reason.Remedy + ", with a StorageClass that serves its nodes")}
	case f.Kind != diagnose.VolumeUnreachable && !f.HasPinnedVolume: // the claim is not bound, so there is no data to move
		return []fix.Fix{correct("give its claim a StorageClass that can create a volume for its nodes")}
	case f.Limit.HasClasses():
		return []fix.Fix{moveData}
	}
	reach := addNode(f, "a node that can reach its volume")
	reach.Remark = "if the volume is local, copy its data to a new one instead"
	return []fix.Fix{reach}
}

// addDomain returns the fixes for a spread or an anti-affinity that the nodes cannot satisfy.
func addDomain(f *diagnose.Fact, reason *placement.Reason) []fix.Fix {
	key := cmp.Or(f.Cause.Term, "topology domain")
	relax := correct("make that rule a preference").If("if its Pods may share a " + key)
	switch {
	case runsOnEachNode(f):
		return []fix.Fix{relax}
	case reason.Lacks != "":
		return []fix.Fix{{Kind: fix.AddNodes, Actor: fix.Admin, Text: "give its nodes the label " + reason.Lacks}}
	case f.Cause.Kind == restart.CauseSpread:
		return []fix.Fix{addNode(f, "a node that it can use in each "+key)}
	case f.Cause.Term == "":
		return []fix.Fix{addNode(f, "a node that it can use in another "+key), relax}
	}
	return []fix.Fix{addNode(f, describeCount(f)+" with another "+key), relax}
}
