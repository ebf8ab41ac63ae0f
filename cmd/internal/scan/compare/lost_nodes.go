package compare

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/taints"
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
		d.offerFirst(fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: "first have it or its class select another label, then restart it, and remove the old label last"})
	case d.results.HasAny(diagnose.ResultPending, diagnose.ResultPreempts), d.isDaemonSet():
		d.offerToleration(lost)
	case d.results.HasAny(diagnose.ResultEvicted, diagnose.ResultMismatched):
		d.offerFirst(d.moveRunningPods(lost))
	}
}

func (d *corrector) isDaemonSet() bool {
	return slices.ContainsFunc(d.changes, func(c *Change) bool { return c.After.details().daemonNodes != nil })
}

// moveRunningPods returns the fix for a workload whose new Pods find a node, but whose running Pods would lose theirs.
func (d *corrector) moveRunningPods(lost []*corev1.Node) fix.Fix {
	mustLeave := func(old *corev1.Node) bool {
		edited := d.after.nodesByName[old.Name]
		return d.was.runsOn.Has(old.Name) && (edited == nil || !d.is.selects(edited))
	}
	if d.results.Has(diagnose.ResultEvicted) || slices.ContainsFunc(lost, mustLeave) {
		if d.workload.Kind == "Pod" { // kubectl drain refuses a Pod without a controller
			return fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: "first create the Pod on another node, because nothing replaces it"}
		}
		return fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: "first drain each node that it loses, and uncordon those that remain after the change"}
	}

	// Its new Pods can stay on the nodes. Only the running ones select a label that goes away.
	restart := d.is.restartFix()
	restart.Command = ""
	order := "remove the old label last: first "
	needsRestOfChange := func(old *corev1.Node) bool {
		return d.was.runsOn.Has(old.Name) && !d.was.selects(d.after.nodesByName[old.Name])
	}
	if slices.ContainsFunc(lost, needsRestOfChange) {
		order += "apply the rest of the change, and then "
	}
	restart.Text = order + restart.Text
	return restart
}

// offerToleration adds the fix for new taints that keep the workload off nodes which it can use today. It gives the workload
// no other node.
func (d *corrector) offerToleration(lost []*corev1.Node) {
	added := sets.New[string]()
	barriers := d.after.barriers(d.after.rulesOf(d.workload.Namespace))
	for _, old := range lost {
		for _, t := range d.addedTaints(old) {
			wouldAlsoGain := func(node *corev1.Node) bool {
				return d.is.selects(node) && d.is.limit.Has(node) && constraints.HasTaint(node, t.ToString())
			}
			isReservedForOthers := barriers[old.Name].reservedBy != ""
			if taints.MustNotTolerate(t) || isReservedForOthers || slices.ContainsFunc(d.before.nodes, wouldAlsoGain) {
				return
			}
			added.Insert(t.ToString())
		}
	}
	if len(added) == 0 {
		return
	}

	list := strings.Join(sets.List(added), " and ")
	f := fix.Fix{Kind: fix.AddToleration, Actor: fix.User, Text: "first give it a toleration for " + list}
	switch {
	case d.isDaemonSet():
		f.Text = "if it must stay there, " + f.Text
	case d.is.isInjected && d.losesWholeClass(lost):
		f = fix.Fix{Kind: fix.TolerateInClass, Actor: fix.Admin, Text: fmt.Sprintf("add a toleration for %s to class %q in the same change", list, d.is.class)}
	}

	for _, c := range d.changes {
		// A trial has shown that these fixes work. The last two serve a change that also has a class tolerate the taints.
		tried := []fix.Kind{fix.AddToleration, fix.TolerateInClass, fix.ChooseClass, fix.Recreate}
		if isTried := len(c.Fixes) > 0 && slices.Contains(tried, c.Fixes[0].Kind) && !c.Fixes[0].LeavesClass; !isTried {
			c.Fixes = slices.Insert(c.Fixes, 0, f)
		}
		if first := &c.Fixes[0]; first.Kind == fix.AddToleration && !d.isDaemonSet() && d.is.named == "" {
			first.Text += "; to reserve the nodes instead, pass the taint together with their class, and with the annotation that names it"
		}
	}
}

// losesWholeClass reports whether the lost nodes include every node of the workload's class.
func (d *corrector) losesWholeClass(lost []*corev1.Node) bool {
	remaining := sets.New(d.after.nodesOf(d.is.class)...)
	for _, node := range lost {
		remaining.Delete(node.Name)
	}
	return d.is.class != "" && len(remaining) == 0
}
