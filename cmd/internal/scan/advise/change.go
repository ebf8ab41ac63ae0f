package advise

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
)

// This file advises on what a predicted change does to a workload. Package compare finds those causes, and passes them here
// as data. A change of Nodes or of a workload can also stop Pods that have no class.

// ForChange advises on one workload of a scan for a change. It caches fixes, so it is not safe for concurrent use.
type ForChange struct {
	adviser  *adviser
	workload *admit.Workload
	fixes    map[restart.CauseKind][]fix.Fix // the search is expensive, and the same for all replicas
}

// NewForChange returns the adviser for one workload.
func NewForChange(d *diagnose.Diagnosis, trials Trials, w *admit.Workload) *ForChange {
	return &ForChange{adviser: newAdviser(d, trials), workload: w, fixes: map[restart.CauseKind][]fix.Fix{}}
}

// OnObstacle explains why a result of Diagnosis.Obstacle keeps a Pod Pending, or returns nil if it does not.
func (c *ForChange) OnObstacle(obstacle *diagnose.Fact) *Advice {
	if obstacle.Kind == diagnose.None || obstacle.Kind == diagnose.AwaitsAutoscaler {
		return nil
	}

	cause := obstacle.Cause.Kind
	if _, searched := c.fixes[cause]; !searched {
		c.fixes[cause] = c.offer(obstacle.Item, c.adviser.fixesForNoNode(obstacle))
	}
	return new(describeNoNode(c.adviser.Diagnosis, obstacle).withFixes(c.fixes[cause]...))
}

// describeNoNode is describeObstacle for a report that has no symptom before the cause.
func describeNoNode(d *diagnose.Diagnosis, f *diagnose.Fact) Advice {
	if wantsNoPods(f) && f.Kind != diagnose.VolumeUnreachable {
		return describeObstacle(d, f).About("the DaemonSet would run on no node: ")
	}
	return describeObstacle(d, f)
}

// offer returns the fixes as a report on a change may print them. None has a command, which would be safe only in a cluster
// that already has the change.
func (c *ForChange) offer(it *admit.Item, proposed []fix.Fix) []fix.Fix {
	safe := findAwaitingData(c.workload.Items).protect(it, Advice{Fixes: c.adviser.offer(it, proposed)})
	return WithoutCommands(forScenario(c.adviser.Cluster, it.Object.Namespace, safe).Fixes)
}

// WithoutCommands returns a copy of the fixes without their commands.
func WithoutCommands(fixes []fix.Fix) []fix.Fix {
	fixes = slices.Clone(fixes)
	for i := range fixes {
		fixes[i].Command = ""
	}
	return fixes
}

// OnRoomWarning explains a result of Diagnosis.CapacityWarning.
func (c *ForChange) OnRoomWarning(f *diagnose.Fact) Advice {
	advice := ofCapacity(f)
	switch f.Kind {
	case diagnose.AwaitsAutoscaler:
		return advice.withFixes(StartOneNode)
	case diagnose.RoomInDoubt:
		reason := cmp.Or(f.Restart.RoomReason, &placement.Reason{Stage: placement.StageResources})
		return advice.withFixes(untriedFixes(factOfReason(f.Item, c.adviser.LimitOf(f.Item), reason))...)
	}
	return advice
}

// StartOneNode is the fix for a change that only a node of an empty pool can confirm.
var StartOneNode = fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: "first have the autoscaler start a node that suits the Pods, and check the change again"}

// OfEmptiedClass explains why scalesFromZero does not excuse an edit that leaves a class without nodes.
func OfEmptiedClass() Advice {
	return newAdvice("its class would have no nodes and no NodePool, and scalesFromZero does not show that an autoscaler can add such a node", StartOneNode)
}

// OfNarrowedClass is like OfEmptiedClass for an edit that takes away only the nodes that a workload needs.
func OfNarrowedClass(cause *restart.Cause) Advice {
	return newAdvice(fmt.Sprintf("its class would lose the nodes that it needs (%s), and scalesFromZero does not show that an autoscaler can add others",
		cmp.Or(cause.Detail, cause.Term)), StartOneNode)
}

// OnNewTaints returns the fixes for taints that the change gives to nodes which the workload can use today.
func (c *ForChange) OnNewTaints(added []corev1.Taint) []fix.Fix {
	it := c.workload.Representative()
	if !it.TemplateOrSelf().HasFullSpec() {
		return nil
	}
	return c.offer(it, c.adviser.searchFor(it).addTolerations(added))
}

// ReserveInstead is the Remark of such a fix for a workload that names no class, because the taint may be half of a reservation.
const ReserveInstead = "to reserve the nodes instead, pass the taint together with their class, and with the annotation that names it"

// OnDeparture returns the fixes for a DaemonSet that loses its Pod on a node.
func (c *ForChange) OnDeparture(node string, departure admit.Departure) []fix.Fix {
	const condition = "if it must stay there"
	if departure.Taint == nil {
		return []fix.Fix{correctIn(c.workload.Object, "have its node constraints and its class select node "+node+" too").If(condition)}
	}

	if reserver := c.adviser.searchFor(c.workload.Representative()).reserverOf(c.adviser.Cluster.Node(node)); reserver != nil {
		grant := classref.Grant(c.workload.Object.Namespace, reserver.Name())
		grant.Also = tolerateReserved
		return []fix.Fix{{Kind: fix.Correct, Actor: fix.User, Text: "exclude the nodes of class " + reserver.Name() + " in its node affinity first, so that it leaves them"}, grant}
	}

	var fixes []fix.Fix
	for _, f := range c.OnNewTaints([]corev1.Taint{*departure.Taint}) {
		fixes = append(fixes, f.If(condition))
	}
	return fixes
}

// NodeLoss says how a change of Nodes takes them from a workload.
type NodeLoss int

// The values of NodeLoss.
const (
	// LosesLabel means that its new Pods need a label that the change removes.
	LosesLabel NodeLoss = iota
	// LosesNodes means that its new Pods find other nodes, but the running ones lose theirs.
	LosesNodes
	// SelectsOldLabel means that only its running Pods select a label that goes away. With SelectsOldLabelUntilChange, its
	// new Pods can stay on their nodes only once the rest of the change is applied.
	SelectsOldLabel
	SelectsOldLabelUntilChange
)

// OnNodeLoss returns the step that has to precede a change of Nodes.
func (c *ForChange) OnNodeLoss(loss NodeLoss) fix.Fix {
	w := targetOf(c.adviser.Cluster, c.workload.Representative())
	switch {
	case loss == LosesLabel:
		return fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: "first have it or its class select another label, then restart it, and remove the old label last"}
	case loss == LosesNodes && w.isPod(): // kubectl drain refuses a Pod without a controller
		return correct("first create the Pod on another node, because nothing replaces it")
	case loss == LosesNodes:
		return fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: "first drain each node that it loses, and uncordon those that remain after the change"}
	}

	restart := restarts{c.workload: c.adviser.costOfRestart(c.workload)}.fixFor(w)
	restart.Command, restart.Then = "", "remove the old label last"
	if loss == SelectsOldLabelUntilChange {
		restart.Before = "apply the rest of the change"
	}
	return restart
}

// OnReservations explains the Pod or template of a DaemonSet whose Pods would be denied on reserved nodes that are yet
// to join. A restart keeps its command, because to run it too early does no harm.
func (c *ForChange) OnReservations(it *admit.Item) Advice {
	advice := c.adviser.adviseOnReservations(it)
	if first := &advice.Fixes[0]; first.Kind == fix.Recreate {
		first.Before = "apply the change"
	}
	return advice
}

// CreateInChange returns the fix for a workload that names a class which exists neither before nor after the change.
func CreateInChange(class string) fix.Fix {
	return fix.Fix{Kind: fix.CreateClass, Actor: fix.Admin, Text: "create class " + class + " in the same change",
		Wording: fix.Wording{Remark: "if it reserves nodes, pass their taint too"}}
}

// ForDeletedClass adapts the fixes for a missing class to a change that deletes it.
func ForDeletedClass(fixes []fix.Fix) []fix.Fix {
	fixes = without(fixes, fix.CreateClass)
	for i := range fixes {
		fixes[i].Then = "delete the class last"
	}
	return fixes
}

// SelectPlatform returns the fix for a workload that leaves its platform. Several commands print it, so it names no flag.
func SelectPlatform(workload inventory.Object) fix.Fix {
	text := "first have the workload select its platform"
	if workload.Kind == inventory.DaemonSet.Kind { // a copy of the nodeSelector in its template could still count as injected
		text += " with node affinity"
	}
	return correct(text).If("unless its images run there")
}
