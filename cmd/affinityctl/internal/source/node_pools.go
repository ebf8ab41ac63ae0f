package source

import (
	"maps"
	"slices"
	"strings"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	schedulinghelpers "k8s.io/component-helpers/scheduling/corev1"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// This file finds the Karpenter NodePools that might add a node for a Pod that fits on no node now.

// nodeTemplate is the spec.template of a NodePool.
type nodeTemplate struct {
	Metadata struct {
		Labels map[string]string `json:"labels"`
	} `json:"metadata"`
	Spec struct {
		NodeClassRef struct {
			Group string `json:"group"`
		} `json:"nodeClassRef"`
		Requirements []corev1.NodeSelectorRequirement `json:"requirements"`
		Taints       []corev1.Taint                   `json:"taints"`
	} `json:"spec"`
}

// MatchingNodePools returns the NodePools whose labels, requirements and taints suit the Pod.
// Instance sizes, pool limits and the Pod's other constraints are not checked.
func MatchingNodePools(s *state.State, pod *corev1.Pod) (names []string) {
	for _, pool := range state.Objects[*unstructured.Unstructured](s, state.NodePool) {
		var template nodeTemplate
		content, _, _ := unstructured.NestedMap(pool.Object, "spec", "template")
		if runtime.DefaultUnstructuredConverter.FromUnstructured(content, &template) == nil && template.suits(pool.GetName(), pod) {
			names = append(names, pool.GetName())
		}
	}
	return names
}

func (t *nodeTemplate) suits(pool string, pod *corev1.Pod) bool {
	blocks := func(taint *corev1.Taint) bool { return taint.Effect != corev1.TaintEffectPreferNoSchedule }
	if _, untolerated := schedulinghelpers.FindMatchingUntoleratedTaint(logr.Discard(), t.Spec.Taints, pod.Spec.Tolerations, blocks, false); untolerated {
		return false
	}
	offered := slices.Concat(t.Spec.Requirements, requirementsOf(t.Metadata.Labels), requirementsOf(map[string]string{surge.PoolLabel: pool}))
	if t.isAutoMode() {
		offered = append(offered, requirementsOf(map[string]string{autoModeGroup + "/compute-type": "auto"})...)
	}
	terms := []corev1.NodeSelectorTerm{{}}
	if a := pod.Spec.Affinity; a != nil && a.NodeAffinity != nil && a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution != nil {
		terms = a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms
	}
	undefined := func(wanted corev1.NodeSelectorRequirement) bool {
		needsLabel := wanted.Operator != corev1.NodeSelectorOpNotIn && wanted.Operator != corev1.NodeSelectorOpDoesNotExist
		return needsLabel && !t.isWellKnownLabel(wanted.Key) && !slices.ContainsFunc(offered, func(r corev1.NodeSelectorRequirement) bool { return r.Key == wanted.Key })
	}
	return slices.ContainsFunc(terms, func(term corev1.NodeSelectorTerm) bool {
		wanted := slices.Concat(term.MatchExpressions, requirementsOf(pod.Spec.NodeSelector))
		both := nodeset.Of(nil, &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: slices.Concat(wanted, offered)}}})
		return len(term.MatchFields) == 0 && !slices.ContainsFunc(wanted, undefined) && nodeset.Subset(both, nodeset.Union()) != nodeset.Inside{}
	})
}

func requirementsOf(labels map[string]string) (all []corev1.NodeSelectorRequirement) {
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		all = append(all, corev1.NodeSelectorRequirement{Key: key, Operator: corev1.NodeSelectorOpIn, Values: []string{labels[key]}})
	}
	return all
}

// isWellKnownLabel reports whether Karpenter can choose the label's value although the pool does not
// mention it. EKS Auto Mode has its own names for Karpenter's labels.
func (t *nodeTemplate) isWellKnownLabel(key string) bool {
	return strings.HasPrefix(key, "karpenter.") || t.isAutoMode() && strings.HasPrefix(key, autoModeGroup+"/instance-") || slices.Contains([]string{
		corev1.LabelOSStable, corev1.LabelArchStable, corev1.LabelInstanceTypeStable, corev1.LabelTopologyZone, corev1.LabelTopologyRegion,
	}, key)
}

// autoModeGroup is the API group of the NodeClasses of EKS Auto Mode, and the prefix of its node labels.
const autoModeGroup = "eks.amazonaws.com"

func (t *nodeTemplate) isAutoMode() bool { return t.Spec.NodeClassRef.Group == autoModeGroup }
