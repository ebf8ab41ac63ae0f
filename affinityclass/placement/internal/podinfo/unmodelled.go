package podinfo

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/component-helpers/nodedeclaredfeatures"
	"k8s.io/component-helpers/nodedeclaredfeatures/types"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

// unmodelledFeatures returns the features that the Pod uses and no stage evaluates.
func unmodelledFeatures(object *v1.Pod) []string {
	spec := &object.Spec
	uses := map[string]bool{
		Allocation:                  slices.ContainsFunc(PodRequests(object, Requested()), isDeviceClassResource),
		"scheduling gates":          len(spec.SchedulingGates) > 0,
		Preemption:                  spec.PriorityClassName != "" || spec.Priority != nil && *spec.Priority > 0,
		"overhead of runtime class": spec.RuntimeClassName != nil && spec.Overhead == nil,
		Eviction:                    slices.ContainsFunc(spec.Tolerations, Expires),
	}
	var names []string
	for name, used := range uses {
		if used {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

const (
	// Allocation is device allocation for extended resources, which only kube-scheduler performs.
	Allocation = "DRA allocation"
	// Preemption can only add candidates, so it matters only for a Pod that has none.
	Preemption = "preemption"
	// Eviction applies when a node has a NoExecute taint that the Pod tolerates for a limited time.
	Eviction = "eviction by NoExecute"
)

// isDeviceClassResource reports whether a resource name refers to a DeviceClass.
func isDeviceClassResource(n ResourceAmount) bool {
	return strings.HasPrefix(n.Name, resourcev1.ResourceDeviceClassPrefix)
}

// Expires reports whether a toleration has a time limit. It ignores the two that the API server
// adds to every Pod.
func Expires(t v1.Toleration) bool {
	defaulted := t.Key == v1.TaintNodeNotReady || t.Key == v1.TaintNodeUnreachable
	return t.TolerationSeconds != nil && !defaulted
}

// nodeAffinityText formats the required node affinity for display, with an explanation after each
// term that cannot match any node.
func nodeAffinityText(object *v1.Pod) string {
	a := object.Spec.Affinity
	if a == nil || a.NodeAffinity == nil || a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution == nil {
		return ""
	}
	required := a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	terms := termTexts(required)
	for _, never := range nodeset.Nevers(object.Spec.NodeSelector, required) {
		terms[never.Term] = strings.TrimSpace(terms[never.Term] + " (" + never.Why + ")")
	}
	return joinTerms(terms)
}

// SelectorText formats a node selector for display.
func SelectorText(s *v1.NodeSelector) string { return joinTerms(termTexts(s)) }

func termTexts(s *v1.NodeSelector) []string {
	var terms []string
	for _, term := range s.NodeSelectorTerms {
		var parts []string
		for _, r := range slices.Concat(term.MatchExpressions, term.MatchFields) {
			parts = append(parts, strings.TrimSpace(r.Key+" "+string(r.Operator)+" "+strings.Join(r.Values, ",")))
		}
		terms = append(terms, strings.Join(parts, " and "))
	}
	return terms
}

func joinTerms(terms []string) string {
	if text := strings.Join(terms, ", or "); text != "" {
		return text
	}
	return "without terms" // a selector without terms matches no node
}

// schedulerVersion is the kube-scheduler version that this package models.
var schedulerVersion = version.MustParse("1.37.0")

// requiredNodeFeatures returns the features that a node must declare to run the Pod.
// Source: PreFilter of kube-scheduler's plugin nodedeclaredfeatures.
func requiredNodeFeatures(spec *v1.PodSpec) []string {
	framework := nodedeclaredfeatures.DefaultFramework
	wanted, err := framework.InferForPodScheduling(&types.PodInfo{Spec: spec}, schedulerVersion)
	if err != nil || wanted.IsEmpty() {
		return nil
	}
	names, _ := framework.Unmap(wanted)
	return names
}
