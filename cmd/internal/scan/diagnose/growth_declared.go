package diagnose

import (
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file defines what the class field scalesFromZero promises: that an autoscaler adds any node that the selector of
// the class allows, with the taints that the present nodes have. A limit is the set of nodes that the policy allows a Pod.
//
// The field does not excuse a taint on the present nodes, a local volume or a missing target of a Pod affinity. Nor
// does it excuse an edit that takes the last node from the class, or the nodes that a workload needs, because that
// edit could be a typo.

// classWouldPromise reports whether a class of the limit would promise the needed node if it had scalesFromZero.
func classWouldPromise(d *Diagnosis, class *affinityclass.Class, limit nodelimit.Limit, need *neededNode) bool {
	terms := intersectTerms(requiredTerms(need.pod), class.Scheduling().NodeAffinity.Required.NodeSelectorTerms)
	if need.volumes != nil {
		terms = intersectTerms(terms, zonesOfVolumes(d, need))
	}
	if !selectsNewNode(need.pod.Spec.NodeSelector, terms) {
		return false
	}
	return d.Cluster.LacksNodes(limit) || newNodeHelps(d, limit, need) && toleratesSimilarNode(d, limit, need)
}

// newNodeHelps reports whether a node can remove the cause of the failure.
func newNodeHelps(d *Diagnosis, limit nodelimit.Limit, need *neededNode) bool {
	failure := need.failure
	if failure.NoDaemonNodes { // no Pod is Pending, so no autoscaler acts
		return false
	}

	switch cause := failure.Cause; cause.Kind {
	case restart.CauseAffinity:
		return false
	case restart.CauseOther:
		return failure.Reason != nil && failure.Reason.Stage == placement.StageHostPorts
	case restart.CauseVolume:
		return need.knowsVolumes
	case restart.CauseSpread: // a key that no node has is probably misspelled
		return slices.ContainsFunc(d.Cluster.Nodes(), func(node *corev1.Node) bool { return limit.Has(node) && node.Labels[cause.Term] != "" })
	}
	return len(failure.Cause.Taints) == 0
}

// toleratesSimilarNode reports whether the Pod tolerates the lasting taints of a node that is in the limit and
// that the Pod selects. If the Pod selects none, all nodes of the limit count.
func toleratesSimilarNode(d *Diagnosis, limit nodelimit.Limit, need *neededNode) bool {
	matches := constraints.NewMatcher(need.podAtVolumes())

	var selectsSome, toleratesSome bool
	for _, node := range d.StartedNodes() {
		if !limit.Has(node) {
			continue
		}

		selects := matches(node)
		tolerates := constraints.ToleratesLastingTaints(need.pod, node)
		if selects && tolerates {
			return true
		}
		selectsSome = selectsSome || selects
		toleratesSome = toleratesSome || tolerates
	}
	nodesAreUnread := d.Cluster.UnreadNodes() != nil
	return nodesAreUnread || toleratesSome && !selectsSome
}

// locationLabels maps the name of a CSI driver's topology key to the label that classes select.
var locationLabels = map[string]string{"zone": corev1.LabelTopologyZone, "region": corev1.LabelTopologyRegion}

// zonesOfVolumes returns the terms of the volumes, with the standard labels added. It drops a term that has another
// key and matches at most one node, because a new node cannot reach a local volume.
func zonesOfVolumes(d *Diagnosis, need *neededNode) (terms []corev1.NodeSelectorTerm) {
	for _, term := range need.volumes {
		selector := nodeaffinity.NewLazyErrorNodeSelector(&corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{term}})
		nodes, regions := 0, sets.New[string]()
		for _, node := range d.Cluster.Nodes() {
			if matches, _ := selector.Match(node); matches { // an invalid term matches no node
				nodes++
				regions.Insert(node.Labels[corev1.LabelTopologyRegion])
			}
		}

		isZonal := true
		term = *term.DeepCopy()
		for _, r := range term.MatchExpressions {
			if label, found := locationLabels[path.Base(r.Key)]; found {
				r.Key = label
				term.MatchExpressions = append(term.MatchExpressions, r)
			} else {
				isZonal = false
			}
		}

		// A zone lies in one region, which a class may rule out.
		if nodes > 0 && !regions.Has("") {
			inRegions := corev1.NodeSelectorRequirement{Key: corev1.LabelTopologyRegion, Operator: corev1.NodeSelectorOpIn, Values: sets.List(regions)}
			term.MatchExpressions = append(term.MatchExpressions, inRegions)
		}
		if isZonal || nodes > 1 {
			terms = append(terms, term)
		}
	}
	return terms
}
