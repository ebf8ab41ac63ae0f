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
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file says why an autoscaler may add a node, or why it does not.

const declareGrowth = "if cluster-autoscaler does that, set scalesFromZero"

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
func OfClassGrowth(class *affinityclass.Class, g diagnose.Growth, nodes []*corev1.Node) Advice {
	if g.Expected {
		return newAdvice("has no ready node now, but " + describeExpectedNode(g, "it"))
	}
	return newAdvice("has no nodes, so its Pods stay Pending", fillClass(nodelimit.Limit{Classes: []*affinityclass.Class{class}}, g, nodes, ""))
}

// fillClass returns the fix for a class that has no node. zone is a label that the node also needs, or "".
func fillClass(limit nodelimit.Limit, g diagnose.Growth, nodes []*corev1.Node, zone string) fix.Fix {
	labels := limit.Selector()
	if zone != "" {
		labels += " and " + zone
	}

	text := "correct the selector of the class"
	for _, class := range limit.Classes {
		if typo, found := findMisspelledLabel(class.Scheduling().NodeSelector, nodes); found {
			text = "correct the selector of the class to " + typo.meant()
		}
	}
	const isEmpty = true
	return unlessAutoscaled(fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: text + ", or add a node with " + labels}, g, isEmpty)
}

// isRefusedByAutoscaler reports whether an autoscaler's message is the best account of why it adds no node. A NodePool's limit,
// taint or condition is more precise than Karpenter's message. A missing device is only a guess.
func isRefusedByAutoscaler(g diagnose.Growth) bool {
	return g.IsRefused() && (g.PoolRefusal == nil || g.PoolRefusal.Device != "")
}

// describeRefusal says why no autoscaler adds a node, or returns "".
func describeRefusal(g diagnose.Growth) (problem string) {
	switch {
	case isRefusedByAutoscaler(g):
		problem = quoteAutoscaler(g)
	case g.PoolRefusal != nil:
		problem, _ = describePoolRefusal(g.PoolRefusal)
	}
	return problem
}

// unlessAutoscaled returns a fix that adds nodes by hand, or else the fix for the autoscaler that should have added them.
// isEmpty is true if the class has no node.
func unlessAutoscaled(byHand fix.Fix, g diagnose.Growth, isEmpty bool) fix.Fix {
	f := byHand
	switch pool := g.PoolRefusal; {
	case isRefusedByAutoscaler(g):
		f.Text, f.Remark = fixForRefusal(g), "a correction of the class applies only to new Pods"
	case pool != nil:
		// If the class has other nodes, a pool with a taint or without the device is probably meant for other Pods.
		if suitsPod := pool.Taint == "" && pool.Device == ""; suitsPod || isEmpty {
			_, f.Text = describePoolRefusal(pool)
		}
	case g.Undeclared:
		f.Remark = declareGrowth
	}
	return f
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
