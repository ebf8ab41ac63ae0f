package constraints

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

// Supplied holds the constraints of a Pod that a class would also give it.
type Supplied struct {
	Selector     labels.Set
	AffinityKeys []string // of the requirements in the required node affinity; sorted
	Tolerations  []corev1.Toleration
	// Rest is a copy of the Pod without them.
	Rest *corev1.Pod
}

// imageLabels say where the images of a Pod run. That holds in any class, so no class supplies them.
var imageLabels = []string{corev1.LabelOSStable, corev1.LabelArchStable, "beta.kubernetes.io/os", "beta.kubernetes.io/arch"}

// SuppliedBy returns the node constraints of a Pod that every node of a class provably meets, and the tolerations that the
// class has too. A narrower constraint and a wider toleration are the Pod's own.
func SuppliedBy(class *affinityclass.Class, pod *corev1.Pod) Supplied {
	s := Supplied{Selector: labels.Set{}, Rest: pod.DeepCopy()}
	spec := &s.Rest.Spec
	classNodes := nodeset.Of(nil, class.Scheduling().NodeAffinity.Required)

	for key, value := range pod.Spec.NodeSelector {
		if !slices.Contains(imageLabels, key) && isWithin(classNodes, map[string]string{key: value}, nil) {
			s.Selector[key] = value
			delete(spec.NodeSelector, key)
		}
	}

	if required := RequiredNodeAffinity(spec); required != nil && required.Size() <= maxProvenBytes {
		spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution, s.AffinityKeys = trimTerms(required, classNodes)
	}

	// The injection for an empty Pod lists every toleration of the class.
	if all, _ := affinityclass.Inject(&corev1.Pod{}, class); all != nil {
		spec.Tolerations = slices.DeleteFunc(spec.Tolerations, func(own corev1.Toleration) bool {
			isSupplied := slices.ContainsFunc(all.Tolerations, func(t corev1.Toleration) bool { return Covers(t, own) && Covers(own, t) })
			if isSupplied {
				s.Tolerations = append(s.Tolerations, own)
			}
			return isSupplied
		})
	}
	return s
}

// trimTerms returns a required node affinity without the requirements that all nodes of a class meet, and their keys. It
// edits its argument. The result is nil if the affinity is not needed at all.
func trimTerms(required *corev1.NodeSelector, classNodes nodeset.Set) (rest *corev1.NodeSelector, removed []string) {
	var all []string
	for _, term := range required.NodeSelectorTerms {
		for _, r := range slices.Concat(term.MatchExpressions, term.MatchFields) {
			all = append(all, r.Key)
		}
	}
	selectsImage := slices.ContainsFunc(all, func(key string) bool { return slices.Contains(imageLabels, key) })
	if !selectsImage && isWithin(classNodes, nil, required) {
		return nil, slices.Compact(slices.Sorted(slices.Values(all)))
	}

	for i := range required.NodeSelectorTerms {
		term := &required.NodeSelectorTerms[i]
		var keys []string
		kept := slices.DeleteFunc(slices.Clone(term.MatchExpressions), func(r corev1.NodeSelectorRequirement) bool {
			alone := &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{r}}}}
			isSupplied := !slices.Contains(imageLabels, r.Key) && isWithin(classNodes, nil, alone)
			if isSupplied {
				keys = append(keys, r.Key)
			}
			return isSupplied
		})
		if len(kept)+len(term.MatchFields) > 0 { // an empty term would match no node
			term.MatchExpressions = kept
			removed = append(removed, keys...)
		}
	}
	return required, slices.Compact(slices.Sorted(slices.Values(removed)))
}

// maxProvenBytes limits the outer set of a proof. Compiling that set has no work limit, and a tenant can write it.
const maxProvenBytes = 64 << 10

// isWithin reports whether all of the nodes provably match a nodeSelector and a required node affinity.
func isWithin(nodes nodeset.Set, selector map[string]string, terms *corev1.NodeSelector) bool {
	return terms.Size() <= maxProvenBytes && nodeset.Subset(nodes, nodeset.Of(selector, terms)) == nodeset.Inside{}
}

// SelectsWithin reports whether every node that the labels of inner allow is provably allowed by those of outer.
func SelectsWithin(inner, outer *corev1.PodSpec) bool {
	return isWithin(nodeset.Of(inner.NodeSelector, RequiredNodeAffinity(inner)), outer.NodeSelector, RequiredNodeAffinity(outer))
}

// LimitsNodes reports whether a node constraint is among them.
func (s Supplied) LimitsNodes() bool { return len(s.Selector)+len(s.AffinityKeys) > 0 }

// Removal returns the fields of a JSON merge patch that removes them, by their paths in a Pod.
func (s Supplied) Removal() map[string]any {
	fields := map[string]any{}
	if len(s.Selector) > 0 {
		keys := map[string]any{}
		for key := range s.Selector {
			keys[key] = nil // null removes a key
		}
		fields[affinityclass.NodeSelectorField] = keys
	}
	if len(s.AffinityKeys) > 0 {
		fields[affinityclass.NodeAffinityField] = RequiredNodeAffinity(&s.Rest.Spec)
	}
	if len(s.Tolerations) > 0 {
		fields[affinityclass.TolerationsField] = append([]corev1.Toleration(nil), s.Rest.Spec.Tolerations...) // null if none is left
	}
	return fields
}

func (s Supplied) String() string {
	var parts []string
	if len(s.Selector) > 0 {
		parts = append(parts, "nodeSelector "+s.Selector.String())
	}
	if len(s.AffinityKeys) > 0 {
		parts = append(parts, "the required node affinity for "+strings.Join(s.AffinityKeys, ", "))
	}
	for _, t := range s.Tolerations {
		parts = append(parts, "the toleration of "+cmp.Or(t.Key, "every taint"))
	}
	const maxLength = 512
	return bounded.Shorten(strings.Join(parts, " and "), maxLength)
}
