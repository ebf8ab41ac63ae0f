package affinityclass

import (
	"maps"
	"slices"

	"github.com/go-json-experiment/json"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
)

// InjectedAnnotation records an Injection on a Pod, as JSON. It is informational: the admission
// server never reads it.
const InjectedAnnotation = "affinity.cozystack.io/injected"

// Injection is what Inject adds to a Pod.
type Injection struct {
	// Classes are the names of the classes that were injected.
	Classes []string `json:"classes"`
	// NodeSelector holds the pairs to add to spec.nodeSelector.
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`
	// Tolerations are to be appended to spec.tolerations, unless they replace one of ReplacedTolerations.
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`
	// ReplacedTolerations are the API server's default tolerations whose tolerationSeconds change.
	ReplacedTolerations []corev1.Toleration `json:"replacedTolerations,omitempty"`
	// NodeAffinity is set if the required node affinity changes.
	NodeAffinity *AffinityChange `json:"nodeAffinity,omitempty"`
	// Preferred terms are to be appended to the preferred node affinity.
	Preferred []corev1.PreferredSchedulingTerm `json:"preferred,omitempty"`
	// TopologySpread constraints are to be appended to spec.topologySpreadConstraints.
	TopologySpread []corev1.TopologySpreadConstraint `json:"topologySpread,omitempty"`
	// Workload, if set, is the value of the WorkloadLabel that those constraints select.
	Workload string `json:"workload,omitempty"`
}

// AffinityChange replaces a Pod's required node affinity with a narrower one.
type AffinityChange struct {
	Before *corev1.NodeSelector `json:"before,omitempty"` // nil if the Pod had none
	After  *corev1.NodeSelector `json:"-"`                // not recorded, because it is in the Pod's spec
}

// RecordedInjection returns the injection in a Pod's InjectedAnnotation, or nil. It can be reverted
// but not applied. The Pod's author can write the annotation, so it proves nothing.
func RecordedInjection(annotations map[string]string) *Injection {
	text, ok := annotations[InjectedAnnotation]
	if !ok {
		return nil
	}
	var recorded Injection
	if json.Unmarshal([]byte(text), &recorded) != nil {
		return nil
	}
	return &recorded
}

// Apply adds the injection to a Pod. It replaces the maps, slices and pointers that it changes, so
// a shallow copy of a shared Pod is safe. A nil Injection changes nothing.
func (i *Injection) Apply(pod *corev1.Pod) {
	if i == nil {
		return
	}
	spec := &pod.Spec
	for key, value := range i.NodeSelector {
		spec.NodeSelector = withPair(spec.NodeSelector, key, value)
	}
	spec.Tolerations = i.applyTolerations(spec.Tolerations)
	spec.TopologySpreadConstraints = slices.Concat(spec.TopologySpreadConstraints, i.TopologySpread)
	if i.Workload != "" {
		pod.Labels = withPair(pod.Labels, WorkloadLabel, i.Workload)
	}
	if i.NodeAffinity != nil {
		copyNodeAffinity(spec).RequiredDuringSchedulingIgnoredDuringExecution = i.NodeAffinity.After
	}
	if len(i.Preferred) > 0 {
		preferred := &copyNodeAffinity(spec).PreferredDuringSchedulingIgnoredDuringExecution
		*preferred = slices.Concat(*preferred, i.Preferred)
	}
}

// Revert removes the injection from a Pod. Like Apply, it is safe on a shallow copy, and a nil
// Injection changes nothing.
func (i *Injection) Revert(pod *corev1.Pod) {
	if i == nil {
		return
	}
	spec := &pod.Spec
	spec.NodeSelector = maps.Clone(spec.NodeSelector)
	maps.DeleteFunc(spec.NodeSelector, func(key, value string) bool {
		added, ok := i.NodeSelector[key]
		return ok && added == value
	})
	spec.Tolerations = i.revertTolerations(spec.Tolerations)
	// These two fields identify a constraint. The selector may differ from the record, because the API
	// server merges the matchLabelKeys of older releases into it.
	spec.TopologySpreadConstraints = without(spec.TopologySpreadConstraints, i.TopologySpread, func(a, b corev1.TopologySpreadConstraint) bool {
		return a.TopologyKey == b.TopologyKey && a.WhenUnsatisfiable == b.WhenUnsatisfiable
	})
	if i.Workload != "" {
		pod.Labels = maps.Clone(pod.Labels)
		delete(pod.Labels, WorkloadLabel)
	}
	if i.NodeAffinity != nil {
		copyNodeAffinity(spec).RequiredDuringSchedulingIgnoredDuringExecution = i.NodeAffinity.Before
	}
	if len(i.Preferred) > 0 {
		preferred := &copyNodeAffinity(spec).PreferredDuringSchedulingIgnoredDuringExecution
		*preferred = without(*preferred, i.Preferred, samePreference)
	}
}

func samePreference(a, b corev1.PreferredSchedulingTerm) bool {
	return equality.Semantic.DeepEqual(a.Preference, b.Preference)
}

// without returns a copy of all without the items that equal one in removed.
func without[T any](all, removed []T, equal func(a, b T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(item T) bool {
		return slices.ContainsFunc(removed, func(other T) bool { return equal(item, other) })
	})
}

// copyNodeAffinity gives the spec its own shallow copy of its node affinity, and returns it.
func copyNodeAffinity(spec *corev1.PodSpec) *corev1.NodeAffinity {
	affinity, node := corev1.Affinity{}, nodeAffinityOf(spec)
	if spec.Affinity != nil {
		affinity = *spec.Affinity
	}
	affinity.NodeAffinity, spec.Affinity = &node, &affinity
	return &node
}

func nodeAffinityOf(spec *corev1.PodSpec) corev1.NodeAffinity {
	if spec.Affinity == nil || spec.Affinity.NodeAffinity == nil {
		return corev1.NodeAffinity{}
	}
	return *spec.Affinity.NodeAffinity
}

// ConstraintsOf returns the node constraints of a PodSpec. They share memory with it.
func ConstraintsOf(spec *corev1.PodSpec) Constraints {
	c := Constraints{NodeSelector: spec.NodeSelector}
	if a := spec.Affinity; a != nil {
		c.Affinity = &Affinity{PodAffinity: a.PodAffinity, PodAntiAffinity: a.PodAntiAffinity}
		if node := a.NodeAffinity; node != nil {
			c.Affinity.NodeAffinity = &NodeAffinity{
				Required: node.RequiredDuringSchedulingIgnoredDuringExecution, Preferred: node.PreferredDuringSchedulingIgnoredDuringExecution,
			}
		}
	}
	return c
}

// PodSpec returns a PodSpec that has only these constraints. It shares memory with them.
func (c Constraints) PodSpec() corev1.PodSpec {
	spec := corev1.PodSpec{NodeSelector: c.NodeSelector, Affinity: c.Affinity.ToPods()}
	if c.Affinity != nil && c.Affinity.NodeAffinity != nil {
		node := c.Affinity.NodeAffinity
		spec.Affinity.NodeAffinity = &corev1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: node.Required, PreferredDuringSchedulingIgnoredDuringExecution: node.Preferred,
		}
	}
	return spec
}
