package placement

import (
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/score"
)

// Verdict is what a preview comes to.
type Verdict string

const (
	// Fits says that a candidate is left.
	Fits Verdict = "Fits"
	// MayFit says that a candidate is left, as far as is known: the Pod uses what no stage
	// judges, or what it needs was not read. Either may leave fewer candidates, or none.
	MayFit Verdict = "MayFit"
	// Unsatisfiable says that none is left, and none would be if the resources
	// in use were free: the request conflicts with the present state.
	Unsatisfiable Verdict = "Unsatisfiable"
	// NoCapacity says that none is left, but some would be if the resources in
	// use were free.
	NoCapacity Verdict = "NoCapacity"
)

// Code is the HTTP status of a verdict; 0 when the Pod fits.
func (v Verdict) Code() int {
	switch v {
	case MayFit:
		return 424
	case Unsatisfiable:
		return 409
	case NoCapacity:
		return 507
	default:
		return 0
	}
}

// Profile names a way to score candidates.
type Profile = score.Profile

// KubeScheduler ranks as the profile of kube-scheduler does that the Pod's schedulerName
// asks for: a node's score is the sum of what its plugins give, by their weights.
const KubeScheduler = score.KubeScheduler

// LeastLoaded are Kairon's rules, by which a Machine is placed: it prefers nodes with few
// Pods, then what the Pod prefers, and what a binary value prefers ranks before any score.
// A node's score is the sum of the terms a Candidate shows:
//
//	load                  − Pods assigned to the node
//	preferredAffinity     + weight of each satisfied preferred Pod affinity term
//	preferredAntiAffinity − weight of each satisfied preferred Pod anti-affinity term
//	topologySpread        − matching Pods in the node's domain, for every constraint
//	taints                − 30 for untolerated PreferNoSchedule taints, however many
//	deviceHint            + 30 when an allocated claim's devices are on the node
//	nodeAffinity          + weight of each matching preferred node affinity term
const LeastLoaded = score.LeastLoaded

// Profiles are all that there are, the default one first.
func Profiles() []Profile { return []Profile{KubeScheduler, LeastLoaded} }

type (
	// Reason is why a stage drops a node, in fields; Summary, String and Fix write it for
	// people. Reasons may be shared between nodes and must not be changed.
	Reason = filter.Reason
	// Amount is a quantity of a resource that is short.
	Amount = filter.Amount
	// Stage is one filter and the nodes it dropped. Without Explain a node is
	// dropped by its first failing stage alone.
	Stage = filter.Stage
	// Drop is a node and why a stage dropped it.
	Drop = filter.Drop
	// Candidate is a node that passed every stage, with its score. Candidates that score alike
	// share it; it must not be changed.
	Candidate = score.Candidate
	// NodeScore is how a candidate ranks; those that score alike share one.
	NodeScore = score.NodeScore
	// Term is what one plugin gives.
	Term = score.Term
	// Affinity counts the neighbours that made a binary score.
	Affinity = score.Affinity
)

// The stages, as previews name them, that there is more to say of.
const (
	StageNodeName      = filter.StageNodeName
	StageUnschedulable = filter.StageUnschedulable
	StageNodeSelector  = filter.StageNodeSelector
	StageTaints        = filter.StageTaints
	StageResources     = filter.StageResources
	StageHostPorts     = filter.StageHostPorts
	StageVolumeLimits  = filter.StageVolumeLimits
	StageVolumeBinding = filter.StageVolumeBinding
	StageVolumeZone    = filter.StageVolumeZone
	StageDevices       = filter.StageDevices
	StageSpread        = filter.StageSpread
	StageAffinity      = filter.StageAffinity
	StageAntiAffinity  = filter.StageAntiAffinity
	StageTags          = filter.StageTags
	StageQuota         = filter.StageQuota
)
