package policycheck

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/nodepool"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// ReasonNodesUntainted is the reason for a class whose reserved nodes lack one of its taints.
const ReasonNodesUntainted = "NodesUntainted"

// ReasonNodesNotTolerated is the reason for a class that does not tolerate the taints of its own nodes.
const ReasonNodesNotTolerated = "NodesNotTolerated"

// ReasonNoNodes is the reason for a class that has no node, and expects none.
const ReasonNoNodes = "NoNodes"

// ReasonNoReadyNodes is the reason for a class whose nodes are all cordoned or not ready.
const ReasonNoReadyNodes = "NoReadyNodes"

// ClassFinding returns a finding whose message is the name of the class, followed by the problem.
func ClassFinding(class string, severity diagnose.Severity, reason, problem string, fixes ...fix.Fix) Finding {
	return Finding{
		Object: inventory.Object{APIVersion: v1alpha1.GroupVersion.String(), Kind: state.AffinityClass.Kind, Name: class},
		Class:  class, Reason: reason, Severity: severity,
		Advice: advise.Advice{Problem: "class " + class + " " + problem, Fixes: fix.Order(fixes)},
	}
}

// referencedClasses returns the classes that Pods depend on, and those that a namespace allows. Pods
// depend on their own classes, on a default, and on the only class that their namespace allows.
func referencedClasses(namespaces []namespace, results []*scan.ObjectResult) (used, allowed map[string]bool) {
	used = map[string]bool{}
	for _, result := range results {
		if result.Reason == "" { // its namespace is not governed
			continue
		}
		for class := range strings.SplitSeq(result.Class, ",") {
			used[class] = true
		}
	}

	allowed = map[string]bool{}
	for _, n := range namespaces {
		used[n.Default] = true
		if len(n.Allowed) == 1 {
			used[n.Allowed[0]] = true
		}
		for _, class := range n.Allowed {
			allowed[class] = true
		}
	}
	return used, allowed
}

// checkClass reports why a class cannot run Pods or does not reserve its nodes. A class without nodes is a problem
// only if it is in use, because a node pool may be scaled to zero. started has the nodes without their startup taints.
func checkClass(st *state.State, class *v1alpha1.AffinityClass, used bool, started []*corev1.Node, pools *nodepool.Pools, scanned *scan.Scan) (found []Finding) {
	add := func(severity diagnose.Severity, reason, problem string, fixes ...fix.Fix) {
		found = append(found, ClassFinding(class.Name, severity, reason, problem, fixes...))
	}

	compiled, err := st.Policy().Class(class.Name)
	if err != nil {
		add(diagnose.Problem, "ClassInvalid", "is invalid: "+err.Error(), correct("create it again with a valid spec"))
		return found
	}
	nodes := state.Objects[*corev1.Node](st, state.Node)
	counts := CountNodes(st, class, compiled, nodes)
	if counts == nil {
		return nil
	}

	severity := diagnose.Warning
	if used {
		severity = diagnose.Problem
	}
	if counts.Ready == 0 {
		switch advice, expected := scanned.ExpectsNode(compiled); {
		case expected:
			add(diagnose.Note, string(diagnose.ReasonAwaitingNodePool), advice.Problem)
		case counts.Matching == 0:
			add(severity, ReasonNoNodes, advice.Problem, correct(advice.Fixes[0].Text))
		default:
			add(severity, ReasonNoReadyNodes, "has no node that is ready and not cordoned", correct("repair or uncordon one; list them with affinityctl nodes --class "+output.ShellWords(class.Name)))
		}
	}

	if counts.Untainted > 0 {
		problem := fmt.Sprintf("reserves its nodes, but any Pod can run on %s without its taints", output.Plural(int(counts.Untainted), "node"))
		taint := advise.TaintFix(compiled, nodes)
		if firstStep := taints.AdviceBeforeTainting(compiled, st.Policy(), nodes); firstStep != "" {
			taint.Text, taint.Command = firstStep, ""
		}
		add(diagnose.Problem, ReasonNodesUntainted, problem, taint)
	}
	if missing := taints.FindMissingToleration(compiled, started); missing != nil {
		add(diagnose.Warning, ReasonNodesNotTolerated, missing.Problem, correct(missing.Fix))
	}
	if expiries := FindExpiries(st, pools, compiled); len(expiries) > 0 {
		found = append(found, expiries[0].Finding(class.Name))
	}
	return found
}

// CountNodes counts the nodes of a class. If the Nodes were not read, it returns the counts in the status of the
// class, or nil if those are out of date.
func CountNodes(st *state.State, class *v1alpha1.AffinityClass, compiled *affinityclass.Class, nodes []*corev1.Node) *v1alpha1.NodeCounts {
	if st.Unread("", state.Node) != nil {
		ready := meta.FindStatusCondition(class.Status.Conditions, v1alpha1.ClassReady)
		if ready == nil || ready.ObservedGeneration != class.Generation {
			return nil
		}
		return &class.Status.Nodes
	}

	return new(compiled.CountNodes(nodes))
}
