package surge

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
)

// This file classifies the reasons why a node rejects an evicted Pod, and suggests what kind of
// node would accept the Pod.

// Class is the scope of the reason why a node rejects a Pod.
type Class string

const (
	// NodeLevel means that the cause is the node itself or a Pod on it, so another node may fit.
	NodeLevel Class = "node-level"
	// Coarser means that the cause has a wider scope, such as a zone or a quota, so another node in
	// that scope does not help.
	Coarser Class = "coarser"
)

// Classify returns the scope of a reason.
func Classify(reason *placement.Reason) Class {
	switch reason.Stage {
	case placement.StageVolumeBinding, placement.StageVolumeZone, placement.StageDevices:
		// A volume or device counts as having a wider scope, unless it is tied to one host.
		if reason.TopologyKey == v1.LabelHostname {
			return NodeLevel
		}
		return Coarser
	case placement.StageSpread, placement.StageAffinity, placement.StageAntiAffinity:
		// Here the default is the opposite: the scope is wider only if the rule names a wider topology.
		if reason.TopologyKey != "" && reason.TopologyKey != v1.LabelHostname {
			return Coarser
		}
		return NodeLevel
	case placement.StageNodeName, placement.StageUnschedulable, placement.StageNodeSelector, placement.StageTaints,
		placement.StageResources, placement.StageHostPorts, placement.StageVolumeLimits, placement.StageTags, filter.StageOS, filter.StageRuntime:
		return NodeLevel
	default: // quotas apply to every node; for unknown stages, assume the worst
		return Coarser
	}
}

// Remedy briefly describes what kind of node would fit a rejected Pod. It is based on the results
// for the other nodes and for a new node.
// The result does not promise that such a node exists.
//
// refused must be an evicted Pod and not a Machine, because Remedy looks it up in r.Elsewhere.
func (r *Report) Remedy(refused *Refused) string {
	reason := refused.Reason
	// r.New models a new node like the drained one, and r.Types new nodes of the other instance types in its pool.
	fitsSameType := r.New.Takes(refused.Pod)
	fitsNewNode := fitsSameType || slices.ContainsFunc(r.Types, func(t *Twin) bool { return t.Takes(refused.Pod) })
	at := slices.IndexFunc(r.Elsewhere, func(p Place) bool { return p.Pod == refused.Pod })

	switch {
	case !fitsNewNode && r.Elsewhere[at].Nowhere():
		return "no other host fits either"
	case refused.Class == NodeLevel:
		return describeSuitableHost(reason) + " would fit"
	case reason.TopologyKey != "":
		return "no host in that " + reason.TopologyKey + " would fit"
	case fitsSameType:
		return "a new node like " + r.Candidate + " would fit"
	default:
		return "another host would fit"
	}
}

// describeSuitableHost describes a node that would not fail for this reason.
func describeSuitableHost(reason *placement.Reason) string {
	hasBlockingPod := reason.Blocking.Name != ""
	// StageTags checks binary affinity. If no Pod blocks the node, the node lacks a Pod with a required tag.
	lacksTaggedPod := reason.Stage == placement.StageTags && !hasBlockingPod
	lacksTopologyLabel := reason.Lacks != ""

	switch {
	case lacksTopologyLabel:
		// Adding or removing Pods would not help, so use the general description below.
	case reason.Stage == placement.StageAffinity, lacksTaggedPod:
		return "a host with a matching Pod"
	case reason.Stage == placement.StageResources:
		return "a host with more room"
	case reason.Stage == placement.StageSpread, hasBlockingPod:
		return "an empty host"
	}
	return "a host that its own constraints allow"
}
