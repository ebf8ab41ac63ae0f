package diagnose

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// neededNode describes the node that would help a Pod which finds none.
type neededNode struct {
	failure *restart.Failure
	pod     *corev1.Pod               // its node affinity excludes the topology domains in which a node would not help
	volumes []corev1.NodeSelectorTerm // select the nodes that reach its volumes; nil if none are known to be pinned
	// knowsVolumes is false if a volume limits the Pod in a way that the field volumes does not show.
	knowsVolumes bool
	isNewKind    bool // a copy of a present node would not help
}

func neededNodeOf(d *Diagnosis, failure *restart.Failure) *neededNode {
	need := &neededNode{failure: failure, pod: failure.Pod, knowsVolumes: true, isNewKind: failure.Cause.LacksSuitableNodes()}
	if failure.Cause.Kind == restart.CauseVolume || hasPinnedVolume(d, failure.Pod) {
		need.volumes = termsOfVolumes(d, failure.Pod)
		need.knowsVolumes = need.volumes != nil
	}

	// If a topology constraint fails on empty nodes, more nodes in the same domains do not help.
	key := failure.TopologyKey
	anyNewNodeHelps := key == corev1.LabelHostname && failure.Cause.Kind != restart.CauseAffinity
	failsOnTopology := key != "" && !failure.LacksOnlyRoom
	if failsOnTopology && !anyNewNodeHelps {
		need.pod = withRequiredTerms(need.pod, intersectTerms(requiredTerms(need.pod), otherDomains(d, failure)))
		need.isNewKind = true
	}
	return need
}

// podAtVolumes returns a Pod whose node constraints select the needed node.
func (n *neededNode) podAtVolumes() *corev1.Pod {
	if n.volumes == nil {
		return n.pod
	}
	return withRequiredTerms(n.pod, intersectTerms(requiredTerms(n.pod), n.volumes))
}

// otherDomains selects the topology domains in which no node suits the Pod now.
func otherDomains(d *Diagnosis, failure *restart.Failure) []corev1.NodeSelectorTerm {
	key := failure.TopologyKey
	all, usable := sets.New[string](), sets.New[string]()
	rate := constraints.NewRater(failure.Pod)
	for _, node := range d.Cluster.Nodes() {
		if domain, labelled := node.Labels[key]; labelled {
			all.Insert(domain)
			if rate(node).Accepts {
				usable.Insert(domain)
			}
		}
	}

	terms := outsideDomains(key, sets.List(usable)...)
	if failure.Cause.Kind == restart.CauseAffinity { // a domain without nodes does not have the Pod that it needs
		withNodes := corev1.NodeSelectorRequirement{Key: key, Operator: corev1.NodeSelectorOpIn, Values: sets.List(all)}
		terms[0].MatchExpressions = append(terms[0].MatchExpressions, withNodes)
	}
	return terms
}

// outsideDomains returns one term, which selects the nodes that have a label with none of the given values.
func outsideDomains(key string, domains ...string) []corev1.NodeSelectorTerm {
	all := []corev1.NodeSelectorRequirement{{Key: key, Operator: corev1.NodeSelectorOpExists}}
	if len(domains) > 0 {
		all = append(all, corev1.NodeSelectorRequirement{Key: key, Operator: corev1.NodeSelectorOpNotIn, Values: domains})
	}
	return []corev1.NodeSelectorTerm{{MatchExpressions: all}}
}

// maxTerms limits the node affinity that termsOfVolumes builds. Each volume multiplies the number of its terms,
// and a tenant chooses the number of volumes.
const maxTerms = 64

// termsOfVolumes selects the nodes that reach all volumes of a Pod. It returns nil if no volume is tied to certain
// nodes, or if the location of some volume is not known.
func termsOfVolumes(d *Diagnosis, pod *corev1.Pod) (terms []corev1.NodeSelectorTerm) {
	for _, claim := range inventory.ClaimsOf(&pod.Spec) {
		bound, _ := d.Lookups.BoundVolume(pod.Namespace, claim) // checkVolumes reports the error
		if bound == nil {
			return nil
		}
		if !volume.IsPinned(bound) {
			continue
		}

		switch affinity := bound.Spec.NodeAffinity; {
		case affinity == nil || affinity.Required == nil || len(terms) > maxTerms:
			return nil
		case terms == nil:
			terms = affinity.Required.NodeSelectorTerms
		default:
			terms = intersectTerms(terms, affinity.Required.NodeSelectorTerms)
		}
	}
	return terms
}

// selectsNewNode reports whether a node that does not exist yet could have the labels and match one of the terms.
func selectsNewNode(labels map[string]string, terms []corev1.NodeSelectorTerm) bool {
	namesNode := func(r corev1.NodeSelectorRequirement) bool {
		return r.Operator == corev1.NodeSelectorOpIn && (r.Key == corev1.LabelHostname || r.Key == "metadata.name")
	}
	return labels[corev1.LabelHostname] == "" && slices.ContainsFunc(terms, func(term corev1.NodeSelectorTerm) bool {
		return !slices.ContainsFunc(slices.Concat(term.MatchExpressions, term.MatchFields), namesNode) && isSatisfiable(labels, term)
	})
}

// isSatisfiable reports whether a node could have the labels and match one of the terms, which must not be empty.
func isSatisfiable(labels map[string]string, terms ...corev1.NodeSelectorTerm) bool {
	nodes := nodeset.Of(labels, &corev1.NodeSelector{NodeSelectorTerms: terms})
	noNodes := nodeset.Union()
	return nodeset.Subset(nodes, noNodes) != nodeset.Inside{}
}

// requiredTerms returns the required node affinity of a Pod. One empty term stands for all nodes.
func requiredTerms(pod *corev1.Pod) []corev1.NodeSelectorTerm {
	if required := constraints.RequiredNodeAffinity(&pod.Spec); required != nil {
		return required.NodeSelectorTerms
	}
	return []corev1.NodeSelectorTerm{{}}
}

// withRequiredTerms returns a shallow copy of a Pod that has no affinity but the terms.
func withRequiredTerms(pod *corev1.Pod, terms []corev1.NodeSelectorTerm) *corev1.Pod {
	limited := *pod
	limited.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: terms},
	}}
	return &limited
}

// intersectTerms returns terms that select the nodes which both first and second select.
func intersectTerms(first, second []corev1.NodeSelectorTerm) (both []corev1.NodeSelectorTerm) {
	for _, a := range first {
		for _, b := range second {
			both = append(both, corev1.NodeSelectorTerm{
				MatchExpressions: slices.Concat(a.MatchExpressions, b.MatchExpressions),
				MatchFields:      slices.Concat(a.MatchFields, b.MatchFields),
			})
		}
	}
	return both
}
