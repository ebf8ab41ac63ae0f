package nodepool

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// This file compares the node constraints of a Pod with the labels that a pool can give to a node.

// autoModeGroup is the API group of the NodeClasses of EKS Auto Mode, and the prefix of its node labels.
const autoModeGroup = "eks.amazonaws.com"

// aliases has the labels that Karpenter, or its provider for AWS or Azure, reads as another label.
var aliases = map[string]string{
	"topology.ebs.csi.aws.com/zone":     corev1.LabelTopologyZone,
	"topology.disk.csi.azure.com/zone":  corev1.LabelTopologyZone,
	corev1.LabelFailureDomainBetaZone:   corev1.LabelTopologyZone,
	corev1.LabelFailureDomainBetaRegion: corev1.LabelTopologyRegion,
	corev1.LabelInstanceType:            corev1.LabelInstanceTypeStable,
	"beta.kubernetes.io/arch":           corev1.LabelArchStable,
	"beta.kubernetes.io/os":             corev1.LabelOSStable,
}

// isSelectedBy reports whether the pool could create a node that the Pod selects.
func (p *Pool) isSelectedBy(pod *corev1.Pod, locations map[string][]string) bool {
	// Every node of the pool meets these requirements.
	template := &p.object.Spec.Template
	offered := normalize(template.Spec.Requirements, template.Metadata.Labels)
	offered = append(offered, oneOf(surge.PoolLabel, p.name))
	if p.isAutoMode() {
		offered = append(offered, oneOf(autoModeGroup+"/compute-type", "auto"))
	}

	terms := []corev1.NodeSelectorTerm{{}} // without node affinity, only the nodeSelector counts
	if a := pod.Spec.Affinity; a != nil && a.NodeAffinity != nil && a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution != nil {
		terms = a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms
	}
	return slices.ContainsFunc(terms, func(term corev1.NodeSelectorTerm) bool {
		namesNodes := len(term.MatchFields) > 0 // the name of a new node is not known
		return !namesNodes && p.canMeet(normalize(term.MatchExpressions, pod.Spec.NodeSelector), offered, locations)
	})
}

// isChosenBy reports whether the Pod selects the pool by its name, or by a label that not every pool can set.
func (p *Pool) isChosenBy(pod *corev1.Pod) bool {
	var unconfigured Pool
	unconfigured.object.Spec.Template.Spec.NodeClassRef.Group = p.provider()
	return p.isSelectedBy(pod, nil) && !unconfigured.isSelectedBy(pod, nil)
}

// canMeet reports whether one node could meet both the requirements of a Pod (wanted) and those of the pool (offered).
func (p *Pool) canMeet(wanted, offered []corev1.NodeSelectorRequirement, locations map[string][]string) bool {
	all := slices.Concat(wanted, offered)
	for _, requirement := range wanted {
		key := requirement.Key
		mentions := func(r corev1.NodeSelectorRequirement) bool { return r.Key == key }
		lists := func(r corev1.NodeSelectorRequirement) bool {
			return r.Key == key && r.Operator == corev1.NodeSelectorOpIn
		}

		// A new node has only the labels that the pool mentions and those that Karpenter sets itself.
		needsLabel := requirement.Operator != corev1.NodeSelectorOpNotIn && requirement.Operator != corev1.NodeSelectorOpDoesNotExist
		if needsLabel && !slices.ContainsFunc(offered, mentions) && !p.isWellKnownLabel(key) {
			return false
		}

		// Without this limit, a pool that lists no zones would excuse a misspelled one.
		known, isLocation := locations[key]
		if isLocation && (needsLabel || len(known) > 0) && !slices.ContainsFunc(offered, lists) {
			if len(known) == 0 {
				return false
			}
			all = append(all, oneOf(key, known...))
		}
	}

	// The requirements contradict each other if the nodes that meet them all are a subset of the empty set.
	nodes := nodeset.Of(nil, &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: all}}})
	return nodeset.Subset(nodes, nodeset.Union()) != nodeset.Inside{}
}

// normalize returns requirements and labels as one new list, without aliases and without Karpenter's own operators.
func normalize(requirements []corev1.NodeSelectorRequirement, labels map[string]string) []corev1.NodeSelectorRequirement {
	all := slices.Clone(requirements)
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		all = append(all, oneOf(key, labels[key]))
	}
	for i, r := range all {
		all[i] = withStrictBound(r)
		all[i].Key = cmp.Or(aliases[r.Key], r.Key)
	}
	return all
}

// withStrictBound turns Gte and Lte into the Gt and Lt of Kubernetes.
func withStrictBound(r corev1.NodeSelectorRequirement) corev1.NodeSelectorRequirement {
	if r.Operator != "Gte" && r.Operator != "Lte" || len(r.Values) != 1 {
		return r
	}

	switch bound, err := strconv.ParseInt(r.Values[0], 10, 64); {
	case err != nil: // it stays invalid, and matches no node
	case r.Operator == "Gte" && bound > 0:
		r.Operator, r.Values = corev1.NodeSelectorOpGt, []string{strconv.FormatInt(bound-1, 10)}
	case r.Operator == "Lte" && bound < math.MaxInt64:
		r.Operator, r.Values = corev1.NodeSelectorOpLt, []string{strconv.FormatInt(bound+1, 10)}
	default: // every number that a label can hold is within the bound
		r.Operator, r.Values = corev1.NodeSelectorOpExists, nil
	}
	return r
}

func oneOf(key string, values ...string) corev1.NodeSelectorRequirement {
	return corev1.NodeSelectorRequirement{Key: key, Operator: corev1.NodeSelectorOpIn, Values: values}
}

// locationsOf returns the zones and the regions of nodes, by label.
func locationsOf(nodes []*corev1.Node) map[string][]string {
	locations := map[string][]string{corev1.LabelTopologyZone: nil, corev1.LabelTopologyRegion: nil}
	for _, node := range nodes {
		for key, known := range locations {
			if value := node.Labels[key]; value != "" && !slices.Contains(known, value) {
				locations[key] = append(known, value)
			}
		}
	}
	return locations
}

// withLocationsOf returns a copy of locations that also has the zones and regions that terms list.
func withLocationsOf(terms []corev1.NodeSelectorTerm, locations map[string][]string) map[string][]string {
	locations = maps.Clone(locations)
	for _, term := range terms {
		for _, r := range normalize(term.MatchExpressions, nil) {
			if known, isLocation := locations[r.Key]; isLocation && r.Operator == corev1.NodeSelectorOpIn {
				locations[r.Key] = slices.Concat(known, r.Values)
			}
		}
	}
	return locations
}

func (p *Pool) isAutoMode() bool {
	return p.provider() == autoModeGroup
}
