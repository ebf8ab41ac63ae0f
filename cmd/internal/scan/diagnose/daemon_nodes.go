package diagnose

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file finds the DaemonSets that have no node. They have no Pending Pod either, so nothing else shows the fault.

// checkDaemonNodes reports a DaemonSet that no node accepts, if its class is not the cause. Many clusters have some for a kind
// of node that they lack. Those are reported only if the user has asked about them.
func checkDaemonNodes(d *Diagnosis, w *admit.Workload) {
	it := w.Representative()
	result := d.Restarts.Of(it)
	if !wantsNoPods(result) || d.remedies[it].ByPolicy {
		return
	}

	f := Fact{Kind: NoDaemonNodes, Item: it, Limit: d.LimitOf(it), Restart: result}
	selects := constraints.NewMatcher(result.Failure.Pod)
	for _, node := range d.Cluster.Nodes() {
		if selects(node) {
			f.Remedy.Taints = append(f.Remedy.Taints, constraints.Untolerated(node, result.Failure.Pod.Spec.Tolerations)...)
		}
	}

	pod := result.Failure.Pod
	awaitsNodes := len(f.Remedy.Taints) == 0 && (needsAbsentPlatform(d, pod) || suitsEmptyPool(d, pod))
	isExpected := awaitsNodes || d.Cluster.IsExcluded(w.Object.Namespace)
	if !isExpected || d.IsExplained(w) {
		d.add(f)
	}
}

// wantsNoPods reports whether a DaemonSet would have no node even without its class, and thus no Pod that could fail.
func wantsNoPods(result restart.Prediction) bool {
	return result.Failure != nil && result.Failure.NoDaemonNodes && result.Failure.Blame == restart.BlameOther
}

// platforms has the values that kubelets give to their platform labels. Any other value is a misspelling.
var platforms = map[string][]string{
	corev1.LabelOSStable:   {"linux", "windows"},
	corev1.LabelArchStable: {"amd64", "arm", "arm64", "ppc64le", "riscv64", "s390x"},
}

// needsAbsentPlatform reports whether a Pod requires an operating system or an architecture that no node has.
func needsAbsentPlatform(d *Diagnosis, pod *corev1.Pod) bool {
	for key, known := range platforms {
		acceptsOneOf := func(values []string) bool {
			term := corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{{Key: key, Operator: corev1.NodeSelectorOpIn, Values: values}}}
			return maySelect(pod, []corev1.NodeSelectorTerm{term})
		}
		present := slices.Collect(maps.Keys(d.nodesByLabel(key)))
		if acceptsOneOf(known) && !acceptsOneOf(present) {
			return true
		}
	}
	return false
}

// suitsEmptyPool reports whether a Pod may select the future nodes of a class that is scaled to zero.
func suitsEmptyPool(d *Diagnosis, pod *corev1.Pod) bool {
	policies := d.Cluster.Policy()
	return slices.ContainsFunc(policies.Names(), func(name string) bool {
		class, err := policies.Class(name)
		isScaledToZero := err == nil && class.ScalesFromZero() && !slices.ContainsFunc(d.Cluster.Nodes(), class.Has)
		return isScaledToZero && maySelect(pod, class.Scheduling().NodeAffinity.Required.NodeSelectorTerms)
	})
}

// maySelect reports whether some node could match both a Pod and one of the terms.
func maySelect(pod *corev1.Pod, terms []corev1.NodeSelectorTerm) bool {
	return isSatisfiable(pod.Spec.NodeSelector, intersectTerms(requiredTerms(pod), terms)...)
}
