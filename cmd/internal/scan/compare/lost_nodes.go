package compare

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file finds the step that has to precede a change of Nodes. The scan after the change cannot: it sees the nodes only
// as they would be, and has no advice for a Pod that still runs.

// lostNodes returns the nodes that the change takes from the workload, as they are before the change.
func (d *corrector) lostNodes() []*corev1.Node {
	return slices.DeleteFunc(slices.Clone(d.used), func(old *corev1.Node) bool {
		edited := d.after.nodesByName[old.Name]
		return edited == old || edited != nil && !d.closesNode(old, edited)
	})
}

// closesNode reports whether an edit can take a node from the workload.
func (d *corrector) closesNode(old, edited *corev1.Node) bool {
	evicts := func(t corev1.Taint) bool {
		return t.Effect == corev1.TaintEffectNoExecute && d.results.Has(diagnose.ResultEvicted) && !constraints.HasTaint(old, t.ToString())
	}
	gainsTaint := len(d.addedTaints(old)) > 0 || slices.ContainsFunc(edited.Spec.Taints, evicts)

	// Volumes and spreads depend on labels too, so every lost label counts.
	losesLabel := !labels.SelectorFromValidatedSet(old.Labels).Matches(labels.Set(edited.Labels))
	stopsMatching := d.was.selects(old) && !d.was.selects(edited)
	return gainsTaint || losesLabel || stopsMatching || d.isCordoned(old)
}

func (d *corrector) isCordoned(old *corev1.Node) bool {
	edited := d.after.nodesByName[old.Name]
	return edited != nil && edited.Spec.Unschedulable && !old.Spec.Unschedulable
}

// addedTaints returns the taints that the change gives a node, and that the workload does not tolerate.
func (d *corrector) addedTaints(old *corev1.Node) []corev1.Taint {
	edited := d.after.nodesByName[old.Name]
	if edited == nil {
		return nil
	}
	return slices.DeleteFunc(constraints.Untolerated(edited, d.is.tolerations), func(t corev1.Taint) bool { return constraints.HasTaint(old, t.ToString()) })
}

// prepareForLoss adds the step that lets the workload keep the lost nodes, or leave them in good order.
func (d *corrector) prepareForLoss(lost []*corev1.Node) {
	if slices.ContainsFunc(lost, d.isCordoned) { // to uncordon the node would only undo the change
		for _, c := range d.changes {
			c.Fixes = slices.DeleteFunc(c.Fixes, func(f fix.Fix) bool { return f.Kind == fix.Uncordon })
		}
	}

	switch {
	case d.Has(correction.KeepLabel):
		d.offerFirst(d.is.adviser.OnNodeLoss(advise.LosesLabel))
	case d.isDaemonSet(): // see keepDaemonNodes
	case d.results.HasAny(diagnose.ResultPending, diagnose.ResultPreempts):
		d.offerToleration(lost)
	case d.results.HasAny(diagnose.ResultEvicted, diagnose.ResultMismatched):
		d.offerFirst(d.is.adviser.OnNodeLoss(d.lossOfRunningPods(lost)))
	}
}

func (d *corrector) isDaemonSet() bool {
	return slices.ContainsFunc(d.changes, func(c *Change) bool { return c.After.details().daemonNodes != nil })
}

// keepDaemonNodes gives a DaemonSet that loses a node, and has no other fix, the fixes that keep it there.
func (d *corrector) keepDaemonNodes() {
	for _, c := range d.changes {
		if lost := c.After.details().lostNode; lost != nil && len(c.Fixes) == 0 {
			c.Fixes = d.is.adviser.OnDeparture(lost.name, lost.Departure)
		}
	}
}

// lossOfRunningPods says what happens to a workload whose new Pods find a node, but whose running Pods would lose theirs.
func (d *corrector) lossOfRunningPods(lost []*corev1.Node) advise.NodeLoss {
	runsOnNodeThat := func(isLost func(edited *corev1.Node) bool) bool {
		return slices.ContainsFunc(lost, func(old *corev1.Node) bool {
			return d.was.runsOn.Has(old.Name) && isLost(d.after.nodesByName[old.Name])
		})
	}
	switch {
	case d.results.Has(diagnose.ResultEvicted), runsOnNodeThat(func(edited *corev1.Node) bool { return edited == nil || !d.is.selects(edited) }):
		return advise.LosesNodes
	case runsOnNodeThat(func(edited *corev1.Node) bool { return !d.was.selects(edited) }):
		return advise.SelectsOldLabelUntilChange
	}
	return advise.SelectsOldLabel
}

// offerToleration adds the fix for new taints that keep the workload off nodes which it can use today, if that gives the
// workload no other node. The scan has none if the remaining nodes fail for another cause, such as a lack of room.
func (d *corrector) offerToleration(lost []*corev1.Node) {
	var added []corev1.Taint
	for _, old := range lost {
		for _, t := range d.addedTaints(old) {
			wouldAlsoGain := func(node *corev1.Node) bool {
				return d.is.selects(node) && d.is.limit.Has(node) && constraints.HasTaint(node, t.ToString())
			}
			if slices.ContainsFunc(d.before.nodes, wouldAlsoGain) {
				return
			}
			if !slices.ContainsFunc(added, func(other corev1.Taint) bool { return other.ToString() == t.ToString() }) {
				added = append(added, t)
			}
		}
	}
	if len(added) == 0 {
		return
	}

	for _, c := range d.changes {
		// A trial has shown that these fixes work. The last two serve a change that also has a class tolerate the taints.
		tried := []fix.Kind{fix.AddToleration, fix.TolerateInClass, fix.ChooseClass, fix.Recreate}
		if isTried := len(c.Fixes) > 0 && slices.Contains(tried, c.Fixes[0].Kind) && !c.Fixes[0].LeavesClass; !isTried {
			c.Fixes = slices.Concat(d.is.adviser.OnNewTaints(added), c.Fixes)
		}
		if len(c.Fixes) > 0 && c.Fixes[0].Kind == fix.AddToleration && d.is.named == "" {
			c.Fixes[0].Remark = advise.ReserveInstead
		}
	}
}
