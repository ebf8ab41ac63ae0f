// Package taints compares the taints of nodes with the tolerations of a Pod or a class. The server and affinityctl
// share it.
package taints

import (
	"slices"
	"strings"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// IsTolerated reports whether any of the tolerations matches a taint. It evaluates the operators Gt and Lt, although
// their feature gate is off by default. The API server rejects them while the gate is off, so a Pod that has one runs in
// a cluster where they work.
func IsTolerated(taint *corev1.Taint, tolerations ...corev1.Toleration) bool {
	const enableComparisonOperators = true
	for i := range tolerations {
		if tolerations[i].ToleratesTaint(logr.Discard(), taint, enableComparisonOperators) {
			return true
		}
	}
	return false
}

// transientPrefixes start the keys of the taints that describe a node's condition or lifecycle.
var transientPrefixes = []string{
	"node.cloudprovider.kubernetes.io/",
	"readiness.k8s.io/",
	"startup-taint.cluster-autoscaler.kubernetes.io/",
	"ignore-taint.cluster-autoscaler.kubernetes.io/",
}

// IsTransient reports whether a taint describes a node's condition or lifecycle. Source: the well-known
// taints of Kubernetes, its cloud providers, Karpenter and the cluster autoscaler.
func IsTransient(key string) bool {
	switch key {
	// Admins also give their own lasting taints the prefix of these keys, as in node.kubernetes.io/lifecycle=spot.
	case corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable, corev1.TaintNodeUnschedulable, corev1.TaintNodeOutOfService,
		corev1.TaintNodeMemoryPressure, corev1.TaintNodeDiskPressure, corev1.TaintNodePIDPressure, corev1.TaintNodeNetworkUnavailable:
		return true
	case "karpenter.sh/disrupted", "karpenter.sh/disruption", "karpenter.sh/unregistered",
		"ToBeDeletedByClusterAutoscaler", "DeletionCandidateOfClusterAutoscaler":
		return true
	}

	awaitsAgent := strings.HasSuffix(key, "/agent-not-ready") // such as that of Cilium or of a CSI driver
	return awaitsAgent || slices.ContainsFunc(transientPrefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// protectedTaintPrefixes mark the nodes of the control plane, and those that Karpenter is working on.
var protectedTaintPrefixes = []string{"node-role.kubernetes.io/control-plane", "karpenter.sh/"}

// MustNotTolerate reports whether no fix may add a toleration for a taint. That includes a NoExecute taint, because an
// admin may be emptying the node, and no trial can show that. The exception is a taint with which one of the Pod's own
// classes reserves its nodes.
func MustNotTolerate(t corev1.Taint, own ...*affinityclass.Class) bool {
	if IsReservedWith(t, own) {
		return false
	}
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(t.Key, prefix) }
	return t.Effect == corev1.TaintEffectNoExecute || IsTransient(t.Key) || slices.ContainsFunc(protectedTaintPrefixes, hasPrefix)
}

// IsReservedWith reports whether one of the classes lists a taint in spec.exclusive.taints.
func IsReservedWith(t corev1.Taint, classes []*affinityclass.Class) bool {
	return slices.ContainsFunc(classes, func(class *affinityclass.Class) bool {
		return slices.ContainsFunc(class.ExclusiveTaints(), func(listed v1alpha1.ExclusiveTaint) bool { return listed.Matches(t) })
	})
}

// Blocking returns the taints that keep a Pod with only the class's tolerations off a node.
func Blocking(class *affinityclass.Class, node *corev1.Node) []corev1.Taint {
	tolerations := tolerationsOf(class)
	var blocking []corev1.Taint
	for _, taint := range node.Spec.Taints {
		if taint.Effect != corev1.TaintEffectPreferNoSchedule && !IsTolerated(&taint, tolerations...) {
			blocking = append(blocking, taint)
		}
	}
	return blocking
}

func tolerationsOf(class *affinityclass.Class) []corev1.Toleration {
	var tolerations []corev1.Toleration
	for _, t := range class.Scheduling().Tolerations {
		tolerations = append(tolerations, corev1.Toleration{Key: t.Key, Operator: t.Operator, Value: string(t.Value), Effect: t.Effect})
	}
	return tolerations
}
