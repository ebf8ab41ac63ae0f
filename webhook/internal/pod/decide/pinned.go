package decide

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// The rule for a Pod that is pinned to one node, by spec.nodeName or by a required node affinity that names
// exactly one node: that node must be in each of the Pod's classes, an allowed node, and not reserved for other
// namespaces. A Pod with spec.nodeName bypasses the scheduler and NoSchedule taints, so the other rules are not enough.
//
// The other rules still apply. If the Pod may use its node, the mutating webhook adds the constraints that
// satisfy them, and the kubelet checks those against the node's labels. In warn and audit mode without injection
// the webhook adds nothing, so provenByNode accepts the Pod because of its node alone.
//
// The allowed nodes are those in the allowed classes of a restricted namespace.

// NodeFit says how a node relates to a Pod's classes, the allowed nodes and the reserved nodes.
type NodeFit struct {
	// Inside lists the Pod's classes that contain the node. During a class change, an entry may be the previous class.
	Inside []*affinityclass.Class
	// Outside lists the Pod's classes that do not contain the node.
	Outside []*affinityclass.Class
	// AllowedClass is a class of the list of allowed classes that contains the node, or nil.
	AllowedClass *affinityclass.Class
	// Open is set if the Pod's namespace may use the node: it is an allowed node, and is not reserved for other
	// namespaces. It says nothing about the Pod's own classes; Usable checks both.
	Open bool
}

// Usable reports whether the Pod may run on the node.
func (f *NodeFit) Usable() bool { return f.Open && len(f.Outside) == 0 }

// FitNode evaluates a node for a Pod with the given classes. node is nil if it does not exist or could not
// be read. Such a node may get any labels later, so it counts as outside every class, and as reserved.
func FitNode(d *gather.Description, node *corev1.Node, classes []*affinityclass.Class) NodeFit {
	hasNode := func(class *affinityclass.Class) bool { return node != nil && class.Has(node) }
	var fit NodeFit

	// During a class change, the node may be in a previous class instead.
	for _, class := range classes {
		former := d.Classes.Former[class.Name()]
		candidates := append([]*affinityclass.Class{class}, d.Policy.ExistingClasses(former)...)
		if i := slices.IndexFunc(candidates, hasNode); i >= 0 {
			fit.Inside = append(fit.Inside, candidates[i])
			continue
		}

		// If the Pod had no class before the change, any node will do, and the class is in neither list.
		hadNoClass := slices.Contains(former, policy.NoneBefore)
		if !hadNoClass {
			fit.Outside = append(fit.Outside, class)
		}
	}

	allowed := d.Policy.ExistingClasses(d.NamespacePolicy.Allowed)
	if i := slices.IndexFunc(allowed, hasNode); i >= 0 {
		fit.AllowedClass = allowed[i]
	}

	insideAllowed := !d.NamespacePolicy.Restricted || fit.AllowedClass != nil
	mayBeReserved := len(d.Reserved) > 0 && (node == nil || slices.ContainsFunc(d.Reserved, hasNode))
	fit.Open = insideAllowed && !mayBeReserved
	return fit
}

// NodeMatters reports whether a class, a restriction or a reservation limits the nodes that the Pod may use.
func NodeMatters(d *gather.Description) bool {
	return len(d.Compiled) > 0 || d.NamespacePolicy.Restricted || len(d.Reserved) > 0
}

// violatesOnAnyNode reports whether another rule has found a violation that no node can remove.
func violatesOnAnyNode(d *gather.Description, violations []Violation) bool {
	return slices.ContainsFunc(violations, func(v Violation) bool {
		switch v.Rule {
		case OutsideClass, OutsideAllowed, ReservedTaint:
			return false
		case ReservedClass: // the class of a release is reported only because the Pod's constraints violate it
			return slices.Contains(d.Forbidden, v.Class)
		}
		return true
	})
}

// isPinned reports whether the Pod's author has limited it to one node.
func isPinned(d *gather.Description) bool { return d.PinnedNode != "" }

// provenByNode reports whether a pinned Pod is accepted because of its node, even if it lacks the required constraints.
// The Pod must be allowed to use the node, and must not contradict its classes.
//
// This applies only in warn and audit mode without injection. In all other cases the mutating webhook can add the
// constraints to a pinned Pod, so the other rules decide.
func provenByNode(d *gather.Description, violations []Violation) bool {
	warnOrAuditWithoutInjection := d.KeepsSchedulingFields()
	if !warnOrAuditWithoutInjection || !isPinned(d) || violatesOnAnyNode(d, violations) {
		return false
	}

	node, _ := d.Lookups.Node(d.PinnedNode) // an unread node is not usable
	fit := FitNode(d, node, d.Compiled)
	contradicts := contradictsClasses(d, fit.Inside)
	return fit.Usable() && !contradicts
}

// contradictsClasses reports whether the classes cannot be injected into the Pod, for example because its nodeSelector
// has zone=a and a class requires zone=b.
func contradictsClasses(d *gather.Description, classes []*affinityclass.Class) bool {
	_, err := d.Additions(classes)
	return err != nil
}

// wrongNode describes a pinned node that the Pod may not use, or that could not be read.
type wrongNode struct {
	fit NodeFit
	err error
}

// checkPinnedNode applies the rule. A wrongNode replaces the result of the other rules. nil leaves that result as it
// is, whether it admits or denies the Pod, and so does not imply that the Pod may use its node.
func checkPinnedNode(d *gather.Description, violations []Violation) *wrongNode {
	if !isPinned(d) || !NodeMatters(d) || violatesOnAnyNode(d, violations) {
		return nil
	}

	// A Pod that passed the other rules still needs its node checked, except in these two cases.
	passedOtherRules := len(violations) == 0
	if passedOtherRules {
		hasNodeName := d.Pod.Spec.NodeName != ""
		if hasNodeName && d.Kind == gather.StoredPod && !isOnReservedNode(d) {
			return nil // it runs there, so the kubelet has checked its constraints
		}
		if !hasNodeName && slices.ContainsFunc(d.Compiled, pinsItsPods) {
			return nil // the class chose the node
		}
	}

	node, err := d.Lookups.Node(d.PinnedNode)
	fit := FitNode(d, node, d.Compiled)
	if fit.Usable() {
		return nil
	}

	// wrongNode.finding reports an unreadable node as Unknown. A Pod that contradicts its classes violates them on any
	// node, so keep the definite denial of the other rules instead.
	nodeUnread := err != nil
	if nodeUnread && !passedOtherRules && contradictsClasses(d, d.Compiled) {
		return nil
	}
	return &wrongNode{fit: fit, err: err}
}

// isOnReservedNode reports whether the node of a pinned Pod is known to be reserved for other namespaces.
func isOnReservedNode(d *gather.Description) bool {
	return slices.ContainsFunc(d.Reserved, func(class *affinityclass.Class) bool {
		node, _ := d.Lookups.Node(d.PinnedNode) // inside the callback, so that it is not read if nothing is reserved
		return node != nil && class.Has(node)
	})
}

// finding returns the Finding for a wrong node. A tenant must not learn from it whether the node exists or which labels
// it has. So its reason depends only on the Pod and the policy, and it omits the violations of the other rules.
func (w *wrongNode) finding(d *gather.Description, action v1alpha1.EnforcementAction) Finding {
	f := Finding{Kind: verdict.Denied}
	switch {
	case w.err != nil:
		f = policyUnreadable(w.err)
	case d.NamespacePolicy.Restricted:
		f.Reason = verdict.FenceBroken
	case len(d.Compiled) > 0:
		f.Reason = verdict.ContractBroken
	default: // without a restriction or a class, only a reservation can exclude the node
		f.Reason = verdict.ClassReserved
	}

	f.Action = action
	f.Violations = []Violation{{Rule: WrongNode}}
	return f
}

// pinsItsPods reports whether a class selects its nodes by name.
func pinsItsPods(class *affinityclass.Class) bool {
	affinity := &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: class.Scheduling().NodeAffinity.Required}
	return affinityclass.PinnedNodes(&corev1.PodSpec{Affinity: &corev1.Affinity{NodeAffinity: affinity}}) != nil
}
