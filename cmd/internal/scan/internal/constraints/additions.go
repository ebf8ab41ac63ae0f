package constraints

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// Additions are the node constraints that one Pod has and another lacks.
type Additions struct {
	Selector    labels.Set
	Affinity    bool // its required node affinity is set, and differs from that of the other Pod
	Tolerations []corev1.Toleration
}

// Added returns what pod has and base lacks. It leaves out the tolerations that Kubernetes adds itself.
func Added(base, pod *corev1.PodSpec) (added Additions) {
	for key, value := range pod.NodeSelector {
		if own, found := base.NodeSelector[key]; !found || own != value {
			added.Selector = labels.Merge(added.Selector, labels.Set{key: value})
		}
	}

	terms := RequiredNodeAffinity(pod)
	added.Affinity = terms != nil && !equality.Semantic.DeepEqual(terms, RequiredNodeAffinity(base))

	for _, t := range pod.Tolerations {
		covers := func(own corev1.Toleration) bool { return Covers(own, t) }
		if !isBuiltIn(t, pod) && !slices.ContainsFunc(base.Tolerations, covers) {
			added.Tolerations = append(added.Tolerations, t)
		}
	}
	return added
}

// Covers reports whether one toleration matches every taint that another matches, for at least as long.
func Covers(wide, narrow corev1.Toleration) bool {
	coversKey := wide.Key == "" || wide.Key == narrow.Key
	coversEffect := wide.Effect == "" || wide.Effect == narrow.Effect

	sameOperator := cmp.Or(wide.Operator, corev1.TolerationOpEqual) == cmp.Or(narrow.Operator, corev1.TolerationOpEqual)
	sameValue := sameOperator && wide.Value == narrow.Value
	coversValue := wide.Operator == corev1.TolerationOpExists || sameValue

	coversTime := true // without tolerationSeconds, a toleration lasts forever
	if wide.TolerationSeconds != nil {
		coversTime = narrow.TolerationSeconds != nil && *narrow.TolerationSeconds <= *wide.TolerationSeconds
	}
	return coversKey && coversValue && coversEffect && coversTime
}

// isBuiltIn reports whether a toleration is for a node condition, or is named after a requested resource, as
// those of the ExtendedResourceToleration plugin are.
func isBuiltIn(t corev1.Toleration, pod *corev1.PodSpec) bool {
	requests := func(c corev1.Container) bool {
		_, found := c.Resources.Requests[corev1.ResourceName(t.Key)]
		return found
	}
	if strings.HasPrefix(t.Key, "node.kubernetes.io/") {
		return true
	}
	return slices.ContainsFunc(pod.Containers, requests) || slices.ContainsFunc(pod.InitContainers, requests)
}

// RequiredNodeAffinity returns the required node affinity of a Pod, or nil.
func RequiredNodeAffinity(spec *corev1.PodSpec) *corev1.NodeSelector {
	if spec.Affinity == nil || spec.Affinity.NodeAffinity == nil {
		return nil
	}
	return spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
}

// LimitsNodes reports whether the additions can exclude a node.
func (a Additions) LimitsNodes() bool { return len(a.Selector) > 0 || a.Affinity }

// IsEmpty reports whether nothing was added.
func (a Additions) IsEmpty() bool { return !a.LimitsNodes() && len(a.Tolerations) == 0 }

func (a Additions) String() string {
	var parts []string
	if len(a.Selector) > 0 {
		parts = append(parts, "nodeSelector "+a.Selector.String())
	}
	if a.Affinity {
		parts = append(parts, "a required node affinity")
	}
	for _, t := range a.Tolerations {
		parts = append(parts, "a toleration of "+cmp.Or(t.Key, "every taint"))
	}
	const maxLength = 256
	return bounded.Shorten(strings.Join(parts, " and "), maxLength)
}

// CopyNodeConstraints gives a Pod the node selector, node affinity and tolerations of another.
func CopyNodeConstraints(to, from *corev1.PodSpec) {
	from = from.DeepCopy()
	to.NodeSelector = from.NodeSelector
	to.Tolerations = from.Tolerations

	// Combine the Pod affinity and anti-affinity of to with the node affinity of from.
	var affinity corev1.Affinity
	if to.Affinity != nil {
		affinity.PodAffinity = to.Affinity.PodAffinity
		affinity.PodAntiAffinity = to.Affinity.PodAntiAffinity
	}
	if from.Affinity != nil {
		affinity.NodeAffinity = from.Affinity.NodeAffinity
	}

	if affinity == (corev1.Affinity{}) {
		to.Affinity = nil
	} else {
		to.Affinity = &affinity
	}
}
