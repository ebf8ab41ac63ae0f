package advise

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// withExemption adds an exemption to the fixes of a Pod that is meant for particular nodes. It comes first for a
// node agent and a pinned helper, because any other fix takes them off a node that needs them. It has no
// command, because a tenant can make any Pod look like one of those.
func (a *adviser) withExemption(fixes []fix.Fix) []fix.Fix {
	exempt := func(text string) []fix.Fix { return []fix.Fix{{Kind: fix.Exempt, Actor: fix.Admin, Text: text}} }

	switch {
	// The order of the fixes is the advice: the exemption comes first in the first and the third case, and last for
	// any other per-node workload.
	case a.isPerNode() && a.mayPreferExemption(fixes) && a.Pod.Spec.Host: // a node agent
		return append(exempt("if it must run on these nodes, create an AffinityExemption for its controller, or add its namespace to the chart value excludedNamespaces"), fixes...)
	case a.isPerNode():
		return append(fixes, exempt("create an AffinityExemption for its namespace, if it must run on every node")...)
	case a.mayPreferExemption(fixes) && a.isPinnedHelper():
		return append(exempt("if a trusted controller creates it, create an AffinityExemption for that controller, or add this namespace to the chart value excludedNamespaces"), fixes...)
	}
	return fixes
}

// mayPreferExemption reports whether an exemption would admit the Pod, and no other fix is clearly better.
func (a *adviser) mayPreferExemption(others []fix.Fix) bool {
	isNeverExempt := a.Kind == gather.GateRemoval || a.Kind == gather.TolerationChange || len(a.Pod.Spec.SchedulingGates) > 0
	// An author who names a class wants the Pod only on its nodes.
	userCanFix := len(others) > 0 && others[0].Actor == fix.User
	canFollowOwnClass := a.namesOwnClass() && len(a.Classes.Names) > 0 && userCanFix
	// If the namespace's Tenant is missing, the fix is to restore it.
	return !isNeverExempt && !canFollowOwnClass && !a.Tenancy.Missing
}

// isNodeDebugger reports whether the Pod looks like one from "kubectl debug node". Such a Pod needs no exemption,
// because it works in any namespace and kube-system is always excluded.
func (a *adviser) isNodeDebugger() bool {
	isBare := a.Template == nil && len(a.Pod.Metadata.OwnerReferences) == 0
	return isBare && a.Pod.Spec.NodeName != "" && strings.HasPrefix(a.Pod.Metadata.Name, "node-debugger-")
}

// isPinnedHelper reports whether the Pod looks like one that a controller sends to a node to work on that node,
// as a volume provisioner does. It is pinned, is no replica, and is a host Pod or tolerates any taint key.
func (a *adviser) isPinnedHelper() bool {
	if a.PinnedNode == "" || a.workload.Group == "apps" {
		return false
	}
	toleratesAnyKey := slices.ContainsFunc(a.written.Spec.Tolerations, func(t corev1.Toleration) bool { return t.Key == "" })
	return toleratesAnyKey || a.Pod.Spec.Host
}
