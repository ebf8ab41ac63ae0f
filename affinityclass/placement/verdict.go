package placement

import (
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/score"
)

// This file defines the overall result of predicting whether a Pod can be scheduled.

// Verdict is the overall result of a preview.
type Verdict string

const (
	// Fits means that there is at least one candidate.
	Fits Verdict = "Fits"
	// MayFit means that there is a candidate, but the Pod uses an unmodelled feature or depends on
	// objects that were not loaded. Either could rule out some or all candidates.
	MayFit Verdict = "MayFit"
	// Unsatisfiable means that there is no candidate and would be none even if all resources were
	// free.
	Unsatisfiable Verdict = "Unsatisfiable"
	// NoCapacity means that there is no candidate but would be one if all resources were free.
	NoCapacity Verdict = "NoCapacity"
)

// Code returns the HTTP status code for the verdict, or 0 for Fits.
func (v Verdict) Code() int {
	switch v {
	case MayFit:
		return 424 // Failed Dependency
	case Unsatisfiable:
		return 409 // Conflict
	case NoCapacity:
		return 507 // Insufficient Storage
	default:
		return 0
	}
}

// Profile selects how candidates are scored.
type Profile = score.Profile

// KubeScheduler scores like the kube-scheduler profile named by the Pod's schedulerName. A node's
// score is the weighted sum of its plugin scores.
const KubeScheduler = score.KubeScheduler

// LeastLoaded scores by Kairon's rules for Machines. Nodes are ranked by binary affinity score
// first, and then by the sum of these terms:
//
//	load                   − Pods assigned to the node
//	preferredAffinity      + weight of each satisfied preferred Pod affinity term
//	preferredAntiAffinity  − weight of each matching preferred Pod anti-affinity term
//	topologySpread         − matching Pods in the node's domain, for every constraint
//	taints                 − 30 for untolerated PreferNoSchedule taints, however many
//	deviceHint             + 30 when an allocated claim's devices are on the node
//	nodeAffinity           + weight of each matching preferred node affinity term
const LeastLoaded = score.LeastLoaded

// Profiles returns all profiles, with the default first.
func Profiles() []Profile { return []Profile{KubeScheduler, LeastLoaded} }

type (
	// Reason explains why a stage dropped a node. Summary, String and Fix format it for display.
	// Reasons may be shared between nodes and must not be modified.
	Reason = filter.Reason
	// Amount is the requested and available quantity of an insufficient resource.
	Amount = filter.Amount
	// Stage is one filter and the nodes it dropped. Without Explain, a node appears only in the
	// first stage that it fails.
	Stage = filter.Stage
	// Drop is a node and the reason why a stage dropped it.
	Drop = filter.Drop
	// Candidate is a node that passed every stage, with its score. Its fields are:
	//
	//	Node string  // the name of the node
	//	*NodeScore   // embedded: Score, Terms, Odds, Tier and Affinity
	Candidate = score.Candidate
	// NodeScore holds a candidate's scores. Candidates with equal scores share one, so it must not
	// be modified. Its fields are:
	//
	//	Score    int64      // the sum of the values of Terms; higher is better
	//	Terms    []Term     // the contribution of each plugin
	//	Odds     float64    // the probability that kube-scheduler picks the node; 0 with another scheduler or Profile
	//	Tier     int64      // the binary affinity score; 0 if the Pod has no such preferences
	//	Affinity *Affinity  // explains Tier; nil if the Pod has no such preferences
	NodeScore = score.NodeScore
	// Term is one plugin's contribution to a score. Its fields are:
	//
	//	Name  string  // the plugin, such as NodeResourcesFit
	//	Value int64   // the points that it adds to the score
	//	Raw   int64   // its result before normalization and weighting
	Term = score.Term
	// Affinity lists the neighbours that contributed to a binary affinity score. Its fields are:
	//
	//	InstanceCount int       // the number of those neighbours
	//	Considered    []string  // their names
	Affinity = score.Affinity
)

// Names of the stages that callers may need to recognize in a Preview.
const (
	StageAdmission     = filter.StageAdmission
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
