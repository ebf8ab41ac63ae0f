package advise

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file advises on a Pod that runs on a reserved node. An exclusive class reserves its nodes for some namespaces,
// and its taints keep the Pods of all other namespaces away.

func describeReservedNode(f *diagnose.Fact) string {
	return fmt.Sprintf("node %s is reserved for class %q, which namespace %s may not use", f.Item.Node, f.Class.Name(), f.Item.Object.Namespace)
}

// reservedNodeFixes returns the fixes for a Pod on a reserved node. A restart helps only once something keeps the
// new Pod off that node, so a change to the workload or a taint comes first.
func reservedNodeFixes(c *inventory.Cluster, restarts restarts, f *diagnose.Fact) []fix.Fix {
	w := targetOf(c, f.Item)
	fixes := f.Item.Review.Verdict.Fixes
	t := w.Template()
	templateHasProblem := t != nil && t.Review.Verdict.HasViolation()
	if templateHasProblem {
		fixes = t.Review.Verdict.Fixes // a running Pod does not show which field pins it to its node
	}

	// The verdict's best fix decides among three cases, in this order:
	//
	//  1. It is neither a taint nor a restart, such as an edit: offer the verdict's fixes.
	//  2. Only a taint would keep a new Pod away, and the node lacks it: taint the node.
	//  3. Otherwise nothing else has to change first: restart the workload.
	onlyTaintHelps := len(fixes) == 0 || fixes[0].Kind == fix.TaintNodes
	if !onlyTaintHelps && fixes[0].Kind != fix.Recreate {
		// A Pod without a controller must also be recreated by hand.
		fixes = slices.Clone(fixes)
		if w.isPod() {
			fixes[0].Then = fixbuilder.RecreatePod
		}
		return fixes
	}
	if node := c.Node(f.Item.Node); onlyTaintHelps && lacksTaint(node, f.Class) {
		if firstStep := taints.AdviceBeforeTainting(f.Class, c.Policy(), c.Nodes()); firstStep != "" {
			return []fix.Fix{{Kind: fix.TaintNodes, Actor: fix.Admin, Text: firstStep}}
		}
		return []fix.Fix{TaintFix(f.Class, []*corev1.Node{node})} // the next scan can then predict the restart
	}
	return []fix.Fix{restarts.fixFor(w)}
}

// TaintFix returns the fix that adds the taints of an exclusive class to those of its nodes that lack them. A taint
// affects the Pods of every namespace, so the fix's command is a dry run.
func TaintFix(class *affinityclass.Class, nodes []*corev1.Node) review.Fix {
	var added []string
	for _, taint := range class.ExclusiveTaints() {
		added = append(added, taint.String())
	}
	f := fix.Fix{Kind: fix.TaintNodes, Actor: fix.Admin, Text: fmt.Sprintf("taint the nodes of class %q with %s", class.Name(), strings.Join(added, " and "))}

	var names []string
	var cost string
	for _, node := range nodes {
		if class.Has(node) && lacksTaint(node, class) && len(names) < maxNamesInCommand {
			names = append(names, node.Name)
			cost = cmp.Or(cost, costOfTainting(node, class))
		}
	}
	if len(names) == 0 {
		return fixbuilder.WithDryRun(f, "taint") // without a node there is no command, only the advice to check
	}

	// WithDryRun builds the command for f.Object, so the first node goes there and the others are arguments.
	f.Object = fix.Object{Kind: state.Node.Kind, Name: names[0]}
	f = fixbuilder.WithDryRun(f.WithRisk(cost), "taint --overwrite", slices.Concat(names[1:], added)...)
	f.Object = fix.Object{} // the fix may be about several nodes
	return f
}

// costOfTainting returns what the missing taints of an exclusive class would do to a node right away.
func costOfTainting(node *corev1.Node, class *affinityclass.Class) string {
	for _, wanted := range class.ExclusiveTaints() {
		if slices.ContainsFunc(node.Spec.Taints, wanted.Matches) {
			continue
		}
		if wanted.Effect == corev1.TaintEffectNoExecute {
			return "this evicts every Pod there that does not tolerate it"
		}
		for _, present := range node.Spec.Taints {
			if present.Key == wanted.Key && present.Effect == wanted.Effect {
				return fmt.Sprintf("this replaces the taint %s of node %s", present.ToString(), node.Name)
			}
		}
	}
	return ""
}

// lacksTaint reports whether a node lacks one of the taints of an exclusive class.
func lacksTaint(node *corev1.Node, class *affinityclass.Class) bool {
	return slices.ContainsFunc(class.ExclusiveTaints(), func(t v1alpha1.ExclusiveTaint) bool { return !slices.ContainsFunc(node.Spec.Taints, t.Matches) })
}
