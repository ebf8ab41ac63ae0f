package advise

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// adviseOnReservations explains the Pod or template of a DaemonSet whose Pods would be denied on reserved nodes that are yet
// to join.
func (a *adviser) adviseOnReservations(it *admit.Item) Advice {
	nodes := it.DaemonNodes
	classes := nodes.Reservations.Classes
	problem := fmt.Sprintf("its Pods will be denied on reserved nodes that join class %s, and those denials can keep it off other nodes too",
		bounded.JoinTruncated(classes, MaxNames, len(classes)))
	if nodes.Gained+nodes.Lost > 0 {
		problem = describeOutdatedTemplate(nodes) + "; " + problem
	}

	if nodes.Reservations.RestartExcludes {
		return newAdvice(problem, a.restartForExclusion(it))
	}

	exclude := correct("before the nodes join, exclude them in its node affinity")
	permit := fixbuilder.ExemptEveryNode
	if it.Request.Pod.MayBeNodeAgent() { // the new nodes may need it
		exclude = correct("exclude those nodes in its node affinity before they join").If("if it need not run there")
		permit = fix.Fix{Kind: fix.Exempt, Actor: fix.Admin, Text: "create an AffinityExemption for this node agent"}
	}
	return newAdvice(problem, exclude, withDaemonExemption(it, permit))
}

// OfOrdinaryAgent explains a DaemonSet that misses the nodes of exclusive classes, because it is annotated as no node agent.
// The problem follows the name of the DaemonSet. The way back has no command, because a tenant may have written the template.
func OfOrdinaryAgent(classes []string) Advice {
	return newAdvice(
		fmt.Sprintf("misses the reserved nodes of class %s, because its template has the annotation %s=false",
			bounded.JoinTruncated(classes, MaxNames, len(classes)), affinityclass.NodeAgentAnnotation),
		fix.Fix{Kind: fix.Inspect, Actor: fix.User, Text: "check whether it needs those nodes"},
		fix.Fix{Kind: fix.Exempt, Actor: fix.Admin, Text: "remove that annotation with kubectl edit",
			Wording: fix.Wording{Condition: "if you trust its template on them", Risk: "this restarts its Pods"}})
}

// OfLostDelivery explains a DaemonSet that may leave a class which its chart no longer gets.
func OfLostDelivery(class string) Advice {
	return newAdvice(
		fmt.Sprintf("its chart would no longer get class %s, and the server does not inject it into this DaemonSet; it leaves the class, unless the chart selects those nodes by itself", class),
		correct(fmt.Sprintf("keep the delivery of the release, or first give the DaemonSet the annotation %s=%s in its chart", policy.ClassAnnotation, class)))
}

// OfLostInjection explains a DaemonSet whose next rollout takes the injected constraints of its class out of its template.
func OfLostInjection(class string, gained int) Advice {
	return newAdvice(
		fmt.Sprintf("its next rollout removes the injected constraints of class %s, so it gains %d node(s) on which its Pods would violate the class", class, gained),
		// A copy of the nodeSelector would still count as injected.
		correct("first select the nodes of class "+class+" with node affinity in its template, and copy the tolerations of the class"))
}

// OfNewDelivery explains a DaemonSet that selects a number of nodes outside the class which its chart would get.
func OfNewDelivery(class string, outside int) Advice {
	return newAdvice(
		fmt.Sprintf("its chart would get class %s; if that reaches this DaemonSet, it loses its Pods on %d of its nodes", class, outside),
		correct("keep the class and the delivery of the release, or deliver the class only to values that this DaemonSet does not use"))
}

// describeNoDaemonNodes explains a DaemonSet that no node accepts.
func describeNoDaemonNodes(f *diagnose.Fact) Advice {
	const symptom = "no node accepts its Pods: "
	if names := fixbuilder.TaintNames(f.Remedy.Taints); len(names) > 0 {
		return newAdvice(symptom + "every node that it selects has a taint that it does not tolerate (" + listNames(names) + ")")
	}
	return newAdvice(symptom + "none matches its " + constraints.Describe(f.Restart.Failure.Pod))
}

func losesAllNodes(it *admit.Item) bool { return it.DaemonNodes != nil && it.DaemonNodes.LosesAll }
