// Package constraints compares, edits and describes the scheduling constraints of a Pod, and matches them
// against nodes.
package constraints

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/nodeset"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
)

// Equal reports whether two Pods have the same node constraints, tolerations and topology spread.
func Equal(a, b *corev1.Pod) bool {
	return equality.Semantic.DeepEqual(constraintsOf(a), constraintsOf(b))
}

// Equivalent is like Equal, but also accepts two required node affinities that provably select the same nodes.
func Equivalent(a, b *corev1.Pod) bool {
	first, second := constraintsOf(a), constraintsOf(b)
	first.Affinity.RequiredDuringSchedulingIgnoredDuringExecution = nil
	second.Affinity.RequiredDuringSchedulingIgnoredDuringExecution = nil
	if !equality.Semantic.DeepEqual(first, second) {
		return false
	}

	// implies reports whether every node that matches the shared nodeSelector and inner provably matches outer too.
	implies := func(inner, outer *corev1.NodeSelector) bool {
		return isWithin(nodeset.Of(first.Selector, inner), nil, outer)
	}
	x, y := RequiredNodeAffinity(&a.Spec), RequiredNodeAffinity(&b.Spec)
	return equality.Semantic.DeepEqual(x, y) || (implies(x, y) && implies(y, x))
}

// EqualSpread reports whether two Pods have the same topology spread.
func EqualSpread(a, b *corev1.Pod) bool {
	return maps.Equal(constraintsOf(a).Spread, constraintsOf(b).Spread)
}

// podConstraints holds the fields of a Pod that a class can change, in a form that ignores their order.
type podConstraints struct {
	Selector    map[string]string
	Affinity    corev1.NodeAffinity
	Tolerations map[corev1.Toleration]bool
	Spread      map[string]string // maxSkew and minDomains, by topologyKey and whenUnsatisfiable
}

func constraintsOf(pod *corev1.Pod) podConstraints {
	c := podConstraints{Selector: pod.Spec.NodeSelector, Tolerations: map[corev1.Toleration]bool{}, Spread: map[string]string{}}
	if a := pod.Spec.Affinity; a != nil && a.NodeAffinity != nil {
		c.Affinity = *a.NodeAffinity
	}

	for _, t := range pod.Spec.Tolerations {
		if !strings.HasPrefix(t.Key, "node.kubernetes.io/") { // Kubernetes adds those itself
			t.Operator = cmp.Or(t.Operator, corev1.TolerationOpEqual)
			t.TolerationSeconds = nil // as part of a map key, the pointer would be compared by address
			c.Tolerations[t] = true
		}
	}

	for _, spread := range pod.Spec.TopologySpreadConstraints {
		key := spread.TopologyKey + " " + string(spread.WhenUnsatisfiable)
		minDomains := cmp.Or(spread.MinDomains, new(int32(1)))
		c.Spread[key] = fmt.Sprint(spread.MaxSkew, " ", *minDomains)
	}
	return c
}

// InjectRevision applies an injection that was computed for another revision of the Pod's workload. An injection
// is what the mutating webhook adds to a Pod for its AffinityClasses, including topology spread constraints. Each
// revision of a Deployment is spread separately, so those constraints must select the pod-template-hash of this Pod,
// and not that of the other revision.
func InjectRevision(pod *corev1.Pod, injection *affinityclass.Injection) {
	firstInjected := len(pod.Spec.TopologySpreadConstraints) // Apply appends to the list
	injection.Apply(pod)

	const label = appsv1.DefaultDeploymentUniqueLabelKey
	revision, labelled := pod.Labels[label]
	if !labelled {
		return
	}

	// The injected constraints select Pods by the label affinity.cozystack.io/workload. If the Pod lacks that label,
	// the injection adds it, with the value in injection.Workload. Such a label stands for one workload, so its
	// selector needs the revision. A label that the Pod's author has set can join several workloads, so its selector
	// must not gain one.
	addsWorkloadLabel := injection != nil && injection.Workload != ""
	for i := firstInjected; i < len(pod.Spec.TopologySpreadConstraints); i++ {
		constraint := &pod.Spec.TopologySpreadConstraints[i]
		peers := constraint.LabelSelector.MatchLabels // injection gives each of its constraints a selector
		selectsRevision := peers[label] != ""
		if selectsRevision || addsWorkloadLabel {
			constraint.LabelSelector = &metav1.LabelSelector{MatchLabels: labels.Merge(peers, labels.Set{label: revision})}
		}
	}
}

// RemoveSelector edits a Pod in place. It removes the node constraints with which the Pod satisfies a class. It does
// nothing, and returns false, if the Pod does not satisfy the class.
func RemoveSelector(pod *corev1.Pod, class *affinityclass.Class) bool {
	violations := class.Check(affinityclass.ConstraintsOf(&pod.Spec))
	if len(violations) > 0 {
		return false
	}

	// Remove every constraint on a label that the class selects by. These terms include its nodeSelector.
	keys := map[string]bool{}
	for _, term := range class.Scheduling().NodeAffinity.Required.NodeSelectorTerms {
		for _, requirement := range term.MatchExpressions {
			keys[requirement.Key] = true
		}
	}
	maps.DeleteFunc(pod.Spec.NodeSelector, func(key, _ string) bool { return keys[key] })
	if required := RequiredNodeAffinity(&pod.Spec); required != nil {
		for i := range required.NodeSelectorTerms {
			term := &required.NodeSelectorTerms[i]
			term.MatchExpressions = slices.DeleteFunc(term.MatchExpressions, func(r corev1.NodeSelectorRequirement) bool { return keys[r.Key] })

			// Terms are ORed, so one that has lost all its requirements lifts the whole affinity. It cannot stay in
			// the list, because Kubernetes matches an empty term with no node.
			if len(term.MatchExpressions)+len(term.MatchFields) == 0 {
				pod.Spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution = nil
			}
		}
	}
	return true
}

// RemoveClass is like RemoveSelector, but also removes the class's tolerations.
func RemoveClass(pod *corev1.Pod, class *affinityclass.Class) {
	if !RemoveSelector(pod, class) {
		return
	}

	// The injection for an empty Pod lists every toleration of the class. Reverting that part removes them.
	if all, _ := affinityclass.Inject(&corev1.Pod{}, class); all != nil {
		onlyTolerations := &affinityclass.Injection{Tolerations: all.Tolerations}
		onlyTolerations.Revert(pod)
	}
}

// Describe formats the nodeName, nodeSelector and required node affinity of a Pod, to follow "the Pod's" in a
// message. If the Pod has none of them, only its classes can limit it, and Describe returns the fixed phrase
// "combination of classes".
func Describe(pod *corev1.Pod) string {
	const maxBytes = 256

	var parts []string
	if pod.Spec.NodeName != "" {
		parts = append(parts, "nodeName "+pod.Spec.NodeName)
	}
	if len(pod.Spec.NodeSelector) > 0 {
		parts = append(parts, "nodeSelector "+labels.FormatLabels(pod.Spec.NodeSelector))
	}
	if request, err := placement.FromPod(pod); err == nil && request.AffinityText != "" {
		parts = append(parts, "node affinity "+request.AffinityText)
	}
	return bounded.Shorten(cmp.Or(strings.Join(parts, " and "), "combination of classes"), maxBytes)
}

// PinnedTo returns the affinity of a template with its required node terms replaced by the name of one node.
func PinnedTo(node string, template *corev1.Pod) *affinityclass.Affinity {
	spec := corev1.PodSpec{Affinity: template.Spec.Affinity}
	nextpod.PinToNode(&spec, node)
	return affinityclass.ConstraintsOf(&spec).Affinity
}
