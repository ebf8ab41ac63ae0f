package advise

import (
	"cmp"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/nodepool"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file says why an autoscaler may add a node, or why it does not.

// describeScaling explains a fact of the kind AwaitsAutoscaler.
func describeScaling(f *diagnose.Fact) string {
	g := f.Growth
	switch {
	case len(g.Pools) > 0:
		return "no node fits now, but NodePool " + bounded.JoinTruncated(g.Pools, MaxNames, len(g.Pools)) + " may add one"
	case g.Event != nil:
		return "no node fits now, but " + quoteAutoscaler(g.Event)
	case g.NewKind:
		cause := f.Restart.Failure.Cause
		return fmt.Sprintf("it needs a kind of node that %s does not have now (%s); the class has scalesFromZero, so check that its autoscaler can add one",
			f.Limit, cmp.Or(cause.Detail, cause.Term))
	}
	return fmt.Sprintf("no node fits now, but %s has scalesFromZero, so an autoscaler may add one", f.Limit)
}

// quoteAutoscaler escapes the message, because anyone who can create Events can write it.
func quoteAutoscaler(event *corev1.Event) string {
	return fmt.Sprintf("cluster-autoscaler reports %q", bounded.Shorten(event.Message, 512))
}

// withGrowth adds why no autoscaler helps to the advice on a Pod that finds no node.
func withGrowth(advice Advice, f *diagnose.Fact) Advice {
	g := f.Growth
	addsNodes := len(advice.Fixes) > 0 && advice.Fixes[0].Kind == fix.AddNodes
	switch {
	case g.IsRefused():
		advice.Problem += "; " + quoteAutoscaler(g.Event)
		if addsNodes {
			advice.Fixes[0].Text = "check that a node group has the labels, taints and node size for the Pod, and is below its maximum; " +
				"a correction of the class applies only to new Pods"
		}
	case g.PoolRefusal != nil:
		problem, text := describePoolRefusal(g.PoolRefusal)
		advice.Problem += "; " + problem

		// If the class has other nodes, a tainted pool is probably meant for other Pods.
		if addsNodes && (g.PoolRefusal.Taint == "" || f.Cause.Kind == restart.CauseNoNode) {
			advice.Fixes[0].Text = text
		}
	case g.Undeclared && addsNodes:
		advice.Fixes[0].Text += "; if an autoscaler does that, set scalesFromZero in the class"
	}
	return advice
}

func describePoolRefusal(r *nodepool.Refusal) (problem, fixText string) {
	pool := "NodePool " + r.Pool
	switch {
	case r.NotReady:
		return pool + " is not ready", "repair " + pool + "; its conditions give the cause"
	case r.Static:
		return pool + " has a fixed number of nodes", "raise spec.replicas of " + pool
	case r.Limit != "":
		return fmt.Sprintf("a new node would exceed the %s limit of %s", r.Limit, pool), fmt.Sprintf("raise spec.limits.%s of %s", r.Limit, pool)
	}
	return fmt.Sprintf("%s has the taint %s, which it does not tolerate", pool, r.Taint),
		fmt.Sprintf("add a toleration for %s to the class, if its Pods should run in %s", r.Taint, pool)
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
