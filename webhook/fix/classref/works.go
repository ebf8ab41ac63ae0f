package classref

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// MayName reports whether a namespace may name a class: it allows the class, and has the grant if the class needs one.
func MayName(nsPolicy *policy.NamespacePolicy, class *affinityclass.Class) bool {
	needsGrant := len(class.ExclusiveTaints()) > 0
	return nsPolicy.Allows(class.Name()) && (!needsGrant || nsPolicy.Grants(class.Name()))
}

// Works reports whether a class is worth offering to a namespace. The namespace must be able to name the class and to
// use one of its nodes, and that node must suit the Pod. suits is nil if there is no Pod.
//
// A class without known nodes may be a pool that has scaled to zero, so only its selector can rule it out. The same
// holds if an autoscaler may add other nodes to it.
func Works(class *affinityclass.Class, nsPolicy *policy.NamespacePolicy, policies *policy.Snapshot, nodes []*corev1.Node, suits func(*corev1.Node) bool) bool {
	if !MayName(nsPolicy, class) {
		return false
	}

	isGranted := func(reserver *affinityclass.Class) bool { return nsPolicy.Grants(reserver.Name()) }
	reserved := slices.DeleteFunc(slices.Clone(policies.Exclusive()), isGranted)

	hasNodes := false
	for _, node := range nodes {
		if !class.Has(node) {
			continue
		}
		hasNodes = true
		isReserved := slices.ContainsFunc(reserved, func(reserver *affinityclass.Class) bool { return reserver.Has(node) })
		if !isReserved && (suits == nil || suits(node)) {
			return true
		}
	}
	if hasNodes && !class.ScalesFromZero() {
		return false
	}

	return len(Enclosing(class, reserved)) == 0
}

// Enclosing returns those of the other classes that contain every node that a class can ever have. It compares only
// selectors.
func Enclosing(class *affinityclass.Class, others []*affinityclass.Class) []*affinityclass.Class {
	affinity := &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: class.Scheduling().NodeAffinity.Required}
	selector := affinityclass.NewChecker(affinityclass.ConstraintsOf(&corev1.PodSpec{Affinity: &corev1.Affinity{NodeAffinity: affinity}}))
	return slices.DeleteFunc(slices.Clone(others), func(other *affinityclass.Class) bool { return len(selector.Violations(other)) > 0 })
}

// WastesDevices reports whether a class must not be offered to a Pod that requests no device, because all its nodes have
// one. The exception is a Pod that has only such nodes anyway. selects reports whether the Pod's own constraints accept a node.
func WastesDevices(class *affinityclass.Class, nsPolicy *policy.NamespacePolicy, policies *policy.Snapshot, nodes []*corev1.Node, selects func(*corev1.Node) bool) bool {
	allHaveDevices := func(counts func(*corev1.Node) bool) bool {
		isPlain := func(node *corev1.Node) bool { return counts(node) && !hasDevice(node) }
		return !slices.ContainsFunc(nodes, isPlain) && slices.ContainsFunc(nodes, counts)
	}
	if !allHaveDevices(class.Has) {
		return false
	}

	allowed := policies.ExistingClasses(nsPolicy.Allowed)
	return !allHaveDevices(func(node *corev1.Node) bool {
		isAllowed := !nsPolicy.Restricted || slices.ContainsFunc(allowed, func(c *affinityclass.Class) bool { return c.Has(node) })
		return isAllowed && selects(node)
	})
}

// hasDevice reports whether a node has an extended resource. It ignores those that KubeVirt and the Amazon VPC CNI add
// to ordinary nodes.
func hasDevice(node *corev1.Node) bool {
	for name, amount := range node.Status.Allocatable {
		domain, _, isExtended := strings.Cut(string(name), "/")
		if isExtended && !amount.IsZero() && !strings.HasSuffix(domain, ".kubevirt.io") && domain != "vpc.amazonaws.com" {
			return true
		}
	}
	return false
}
