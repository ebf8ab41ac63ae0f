package advise

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// withExemption adds an exemption to the fixes of a Pod that is meant for particular nodes. The best fix comes first:
//
//   - For a node agent, which is a per-node host Pod, and for a pinned helper, the exemption goes first. Any other
//     fix takes the Pod off a node that needs it.
//   - For any other per-node workload, the exemption goes last.
//
// A host Pod (Spec.Host) uses hostNetwork or a hostPath volume. The exemption has no
// command, because a tenant can make any Pod look like a node agent or a helper.
func (a *adviser) withExemption(fixes []fix.Fix) []fix.Fix {
	exempt := func(text string) []fix.Fix { return []fix.Fix{{Kind: fix.Exempt, Actor: fix.Admin, Text: text}} }

	orExclude := ", or add its namespace to the chart value excludedNamespaces"
	if a.Tenancy.Restricted { // an exclusion would lift the restriction for all its Pods
		orExclude = ""
	}

	switch {
	case a.isPerNode() && a.mayPreferExemption(fixes) && a.Pod.Spec.Host: // a node agent
		return append(exempt("if it must run on these nodes, create an AffinityExemption for its controller"+orExclude), fixes...)
	case a.isPerNode():
		return append(fixes, exempt("create an AffinityExemption for its namespace, if it must run on every node")...)
	case a.mayPreferExemption(fixes) && a.isPinnedHelper():
		return append(exempt("if a trusted controller creates it, create an AffinityExemption with its username and a podSelector"+orExclude), fixes...)
	}
	return fixes
}

// mayPreferExemption reports whether an exemption would admit the Pod, and no other fix is clearly better.
func (a *adviser) mayPreferExemption(others []fix.Fix) bool {
	// No exemption covers an update, and a gated Pod needs an update to remove its gates.
	isNeverExempt := a.Kind == gather.GateRemoval || a.Kind == gather.TolerationChange || len(a.Pod.Spec.SchedulingGates) > 0

	// An author who names a class wants the Pod only on its nodes. An exemption does not inject a forbidden class.
	userCanFix := len(others) > 0 && others[0].Actor == fix.User
	canFollowOwnClass := a.namesOwnClass() && len(a.Classes.Names) > 0 && (userCanFix || len(a.Forbidden) > 0)

	mustRestoreTenant := a.Tenancy.Missing
	return !isNeverExempt && !canFollowOwnClass && !mustRestoreTenant
}

// isNodeDebugger reports whether the Pod looks like one from "kubectl debug node". Such a Pod needs no exemption,
// because it works in any namespace and kube-system is always excluded.
func (a *adviser) isNodeDebugger() bool {
	isBare := a.Template == nil && len(a.Pod.Metadata.OwnerReferences) == 0
	return isBare && a.Pod.Spec.NodeName != "" && strings.HasPrefix(a.Pod.Metadata.Name, "node-debugger-")
}

// isPinnedHelper reports whether the Pod looks like one that a controller sends to a node to work on that node,
// as a volume provisioner does. Such a Pod is either a host Pod or tolerates any taint key.
func (a *adviser) isPinnedHelper() bool {
	isReplica := a.workload.Group == "apps" // of a Deployment or StatefulSet, for example
	if a.PinnedNode == "" || isReplica {
		return false
	}
	toleratesAnyKey := slices.ContainsFunc(a.written.Spec.Tolerations, func(t corev1.Toleration) bool { return t.Key == "" })
	return toleratesAnyKey || a.Pod.Spec.Host
}
