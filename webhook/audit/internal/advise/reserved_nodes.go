package advise

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/audit/internal/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

func describeReservedNode(f *diagnose.Fact) string {
	return fmt.Sprintf("node %s is reserved for class %q, which namespace %s may not use", f.Item.Node, f.Class.Name(), f.Item.Object.Namespace)
}

// reservedNodeFixes starts with the first step that keeps the replacement of a Pod off a reserved node.
func reservedNodeFixes(c *inventory.Cluster, f *diagnose.Fact) []fix.Fix {
	w, fixes := targetOf(c, f.Item), f.Item.Review.Verdict.Fixes
	if len(fixes) == 0 || fixes[0].Kind == fix.TaintNodes {
		if taint := TaintFix(f.Class, []*corev1.Node{c.Node(f.Item.Node)}); taint.Command != "" {
			taint.Text += ", and then recreate the Pod"
			return []fix.Fix{taint}
		}
	} else if fixes[0].Kind != fix.Recreate {
		return w.intruderFixes(fixes)
	}
	return []fix.Fix{w.restart()}
}

// intruderFixes returns the fixes for a workload that runs on nodes which are reserved for others, and whose
// new Pods could too. The first takes it off those nodes. fixes are those of its verdict.
func (w target) intruderFixes(fixes []fix.Fix) []fix.Fix {
	if fixes[0].Kind == fix.Exempt { // a node agent belongs on those nodes
		return fixes
	}
	first, object := w.withCommand(fixes[0]), w.editable()
	needsNodes := first.Kind == fix.AllowClass || first.Kind == fix.SeparateNamespace
	switch {
	case needsNodes:
		first = fix.Fix{Kind: fix.RemoveWorkload, Actor: fix.Admin, Object: object.Object, Text: fmt.Sprintf("delete %s %s, which can run only on those nodes", object.Kind, object.Name)}
		switch {
		case slices.ContainsFunc(w.Items, hasInjectedTolerations): // its namespace was allowed the class then
			first.Text = "if it may no longer use the class, " + first.Text
		case object.Deployer != "":
			first.Text += ", through its " + object.Deployer
		default:
			first.Command = object.Kubectl("delete --cascade=foreground")
		}
	case object.Kind == state.Pod.Kind:
		first.Text += ", and create the Pod again"
	}
	if !needsNodes {
		fixes = fixes[1:]
	}
	return append([]fix.Fix{first}, fixes...)
}

func hasInjectedTolerations(it *admit.Item) bool {
	record := affinityclass.RecordedInjection(it.Request.Pod.Metadata.Annotations)
	return record != nil && len(record.Tolerations) > 0
}

// TaintFix returns the fix that reserves the nodes of an exclusive class. It has no command if none of
// the given nodes lacks a taint.
func TaintFix(class *affinityclass.Class, nodes []*corev1.Node) review.Fix {
	var names, taints []string
	for _, taint := range class.ExclusiveTaints() {
		taints = append(taints, taint.String())
	}
	for _, node := range nodes {
		lacks := func(taint string) bool { return !constraints.HasTaint(node, taint) }
		if class.Has(node) && slices.ContainsFunc(taints, lacks) && len(names) < maxNamesInCommand {
			names = append(names, node.Name)
		}
	}
	f := fix.Fix{Kind: fix.TaintNodes, Actor: fix.Admin, Text: fmt.Sprintf("taint the nodes of class %q", class.Name())}
	if len(names) > 0 {
		f.Command = fix.Object{Kind: state.Node.Kind, Name: names[0]}.Kubectl("taint --overwrite", slices.Concat(names[1:], taints)...)
	}
	return f
}
