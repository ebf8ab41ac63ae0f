package advise

import (
	"cmp"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/cmd/internal/nodepool"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file says why an autoscaler may add a node, or why it does not.

// checkSelector starts the fix for a class without nodes, whose selector may be misspelled. That selector follows.
const checkSelector = "correct the selector of the class, or add a node with "

const declareGrowth = "; if cluster-autoscaler does that, set scalesFromZero"

// describeScaling explains a fact of the kind AwaitsAutoscaler.
func describeScaling(f *diagnose.Fact) string {
	if f.Growth.NewKind {
		cause := f.Restart.Failure.Cause
		return fmt.Sprintf("it needs a kind of node that %s does not have now (%s); the class has scalesFromZero, so check that its autoscaler can add one",
			f.Limit, cmp.Or(cause.Detail, cause.Term))
	}
	return "no node fits now, but " + describeExpectedNode(f.Growth, f.Limit.String())
}

func describeExpectedNode(g diagnose.Growth, class string) string {
	switch {
	case g.Event != nil:
		return quoteAutoscaler(g)
	case len(g.Pools) > 0:
		return namePools(g) + " may add one"
	}
	return class + " has scalesFromZero, so an autoscaler may add one"
}

func namePools(g diagnose.Growth) string {
	return "NodePool " + bounded.JoinTruncated(g.Pools, MaxNames, len(g.Pools))
}

// OfClassGrowth describes a result of Diagnosis.GrowthOfClass. The problem continues a sentence that starts with the class.
func OfClassGrowth(class *affinityclass.Class, g diagnose.Growth) Advice {
	text := checkSelector + class.String()
	switch {
	case g.Expected:
		return newAdvice("has no ready node now, but " + describeExpectedNode(g, "it"))
	case g.PoolRefusal != nil:
		_, text = describePoolRefusal(g.PoolRefusal)
	case g.IsRefused():
		text = fixForRefusal(g)
	case g.Undeclared:
		text += declareGrowth
	}
	return newAdvice("has no nodes, so its Pods stay Pending", fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: text})
}

// withAutoscalerNote adds why no autoscaler helps to the advice on a Pod that finds no node.
func withAutoscalerNote(advice Advice, f *diagnose.Fact) Advice {
	g := f.Growth
	addsNodes := len(advice.Fixes) > 0 && advice.Fixes[0].Kind == fix.AddNodes

	// A NodePool's limit, taint or condition is more precise than Karpenter's message. A missing device is only a guess.
	isExplainedByPool := g.PoolRefusal != nil && g.PoolRefusal.Device == ""
	switch {
	case g.IsRefused() && !isExplainedByPool:
		advice.Problem += "; " + quoteAutoscaler(g)
		if addsNodes {
			advice.Fixes[0].Text = fixForRefusal(g) + "; a correction of the class applies only to new Pods"
		}
	case g.PoolRefusal != nil:
		problem, text := describePoolRefusal(g.PoolRefusal)
		advice.Problem += "; " + problem

		// If the class has other nodes, a pool with a taint or without the device is probably meant for other Pods.
		suitsPod := g.PoolRefusal.Taint == "" && g.PoolRefusal.Device == ""
		if addsNodes && (suitsPod || f.Cause.Kind == restart.CauseNoNode) {
			advice.Fixes[0].Text = text
		}
	case g.Undeclared && addsNodes:
		advice.Fixes[0].Text += declareGrowth
	}
	return advice
}

func fixForRefusal(g diagnose.Growth) string {
	switch {
	case len(g.Pools) > 0:
		return "check that " + namePools(g) + " has a machine type for the Pod, and room for a whole machine in its limits"
	case g.Event.Reason == inventory.KarpenterRefused:
		return "check that a NodePool has the labels, taints and machine type for the Pod, and is below its limits"
	case g.Event.Reason == inventory.ScaleUpFailed:
		return "check the cloud provider's quota and capacity for the node group"
	}
	return "check that a node group has the labels, taints and node size for the Pod, and is below its maximum"
}

func describePoolRefusal(r *nodepool.Refusal) (problem, fixText string) {
	pool := "NodePool " + r.Pool
	switch {
	case r.NotReady:
		return pool + " is not ready", "repair " + pool + "; its conditions give the cause"
	case r.Static:
		return pool + " has a fixed number of nodes", "raise spec.replicas of " + pool
	case r.Device != "":
		return fmt.Sprintf("nothing shows that %s supplies %s (if it does, list that resource in its spec.limits)", pool, r.Device),
			"use a class whose nodes have " + string(r.Device)
	case r.Limit != "":
		return fmt.Sprintf("a new node would exceed the %s limit of %s", r.Limit, pool), fmt.Sprintf("raise spec.limits.%s of %s", r.Limit, pool)
	}

	tainted := fmt.Sprintf("%s has the taint %s, which it does not tolerate", pool, r.Taint)
	if strings.HasSuffix(r.Taint, string(corev1.TaintEffectNoExecute)) { // an admin may be emptying the pool
		return tainted, "decide whether its Pods should run in " + pool
	}
	return tainted, fmt.Sprintf("add a toleration for %s to the class, if its Pods should run in %s", r.Taint, pool)
}

// OfEmptiedClass explains why scalesFromZero does not excuse an edit that leaves a class without nodes.
func OfEmptiedClass() Advice {
	return newAdvice("its class would have no nodes and no NodePool, and scalesFromZero does not show that an autoscaler can add such a node", startOneNode)
}

// OfNarrowedClass is like OfEmptiedClass for an edit that takes away only the nodes that a workload needs.
func OfNarrowedClass(cause *restart.Cause) Advice {
	return newAdvice(fmt.Sprintf("its class would lose the nodes that it needs (%s), and scalesFromZero does not show that an autoscaler can add others",
		cmp.Or(cause.Detail, cause.Term)), startOneNode)
}

var startOneNode = fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: "start one node in the empty pool first"}
