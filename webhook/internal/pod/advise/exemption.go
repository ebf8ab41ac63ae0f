package advise

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// withExemption adds an exemption to the fixes of a Pod that is meant for particular nodes.
//
// A node agent is a per-node Pod that uses hostNetwork or a hostPath volume (Spec.Host). The exemption has no command,
// because a tenant can make any Pod look like a node agent or a helper.
func (a *adviser) withExemption(fixes []fix.Fix) []fix.Fix {
	if !a.mayNeedExemption(fixes) {
		return fixes
	}

	orExclude := ", or add its namespace to the chart value excludedNamespaces"
	if a.NamespacePolicy.Restricted { // an exclusion would lift the restriction for all its Pods
		orExclude = ""
	}

	exemption := fix.Fix{Kind: fix.Exempt, Actor: fix.Admin}
	switch {
	case a.isPerNode() && a.Pod.MayBeNodeAgent():
		exemption.Condition = "if it must run on these nodes"
		exemption.Text = "create an AffinityExemption for its controller" + orExclude
		return askFirst("check whether it must run on these nodes", exemption, fixes)
	case a.isPerNode():
		return append(fixes, fixbuilder.ExemptEveryNode)
	case a.isPinnedHelper():
		exemption.Condition = "if a trusted controller creates it"
		exemption.Text = "create an AffinityExemption with its username and a podSelector" + orExclude
		return askFirst("check whether it must run on that node", exemption, fixes)
	}
	return fixes
}

// askFirst returns the fixes for a node agent or a pinned helper. Neither way is safe to follow unread: the exemption
// widens access, and the other fixes take the Pod off a node that may need it. The first fix therefore starts with the
// question, and loses its patch. The exemption precedes a grant, which would open the nodes to the whole namespace.
func askFirst(question string, exemption fix.Fix, fixes []fix.Fix) []fix.Fix {
	fixes = fix.Order(append([]fix.Fix{exemption}, fixes...))

	first := fixes[0].If(question + ", and if not")
	first.Kind, first.Patch, first.Command = fix.Inspect, "", ""
	return append([]fix.Fix{first}, fixes[1:]...)
}

// mayNeedExemption reports whether an exemption would admit the Pod, and no other fix is clearly better.
func (a *adviser) mayNeedExemption(others []fix.Fix) bool {
	// No exemption covers an update, and a gated Pod needs an update to remove its gates.
	isNeverExempt := a.Kind == gather.GateRemoval || a.Kind == gather.TolerationChange || len(a.Pod.Spec.SchedulingGates) > 0

	// An author who names a class wants the Pod only on its nodes. An exemption does not inject a forbidden class.
	userCanFix := len(others) > 0 && others[0].Actor == fix.User
	canFollowOwnClass := a.namesOwnClass() && len(a.Classes.Names) > 0 && (userCanFix || len(a.Forbidden) > 0)

	mustRestoreTenant := a.NamespacePolicy.Missing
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
