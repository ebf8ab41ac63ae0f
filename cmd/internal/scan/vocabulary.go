package scan

import (
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file exports the types in which the stages of a scan describe a finding.

// Result says what happens to the Pods of a workload. It is a string. docs/reference/findings.md explains each value.
type Result = diagnose.Result

// The results, from worst to best. Only a predicted change has ResultEvicted and ResultMismatched.
const (
	ResultDenied         = diagnose.ResultDenied
	ResultPending        = diagnose.ResultPending
	ResultEvicted        = diagnose.ResultEvicted
	ResultPreempts       = diagnose.ResultPreempts
	ResultMismatched     = diagnose.ResultMismatched
	ResultStale          = diagnose.ResultStale
	ResultMayStayPending = diagnose.ResultMayStayPending
	ResultUnknown        = diagnose.ResultUnknown
	ResultTolerated      = diagnose.ResultTolerated
	ResultCapacity       = diagnose.ResultCapacity
	ResultForeign        = diagnose.ResultForeign
	ResultOutside        = diagnose.ResultOutside
	ResultAttention      = diagnose.ResultAttention
	ResultRuns           = diagnose.ResultRuns
)

// Outcome says what would happen to the Pods of a workload if they were created again now. It is a string.
type Outcome = diagnose.Outcome

// The outcomes, from best to worst.
const (
	OutcomeRuns    = diagnose.OutcomeRuns
	OutcomeUnknown = diagnose.OutcomeUnknown
	OutcomePending = diagnose.OutcomePending
	OutcomeDenied  = diagnose.OutcomeDenied
)

// Severity says how much attention a finding needs. It is a string.
type Severity = diagnose.Severity

// The severities.
const (
	SeverityNote    = diagnose.Note    // the policy is not known to be the cause
	SeverityWarning = diagnose.Warning // it works, but may not do what was intended
	SeverityProblem = diagnose.Problem // the policy keeps Pods from running
)

// CauseKind names the filter that rejects the nodes of a class. It is a string.
type CauseKind = restart.CauseKind

// The kinds of Cause.
const (
	CauseNoNode       = restart.CauseNoNode   // the class has no node
	CauseSelector     = restart.CauseSelector // the Pod's own node constraints exclude the class's nodes
	CauseTaint        = restart.CauseTaint
	CauseCordon       = restart.CauseCordon
	CauseVolume       = restart.CauseVolume
	CauseSpread       = restart.CauseSpread
	CauseAntiAffinity = restart.CauseAntiAffinity
	CauseAffinity     = restart.CauseAffinity
	CauseCapacity     = restart.CauseCapacity // a node would fit if its resources were free
	CauseResource     = restart.CauseResource // no node that the Pod can use has enough of a resource, even when it is empty
	CauseQuota        = restart.CauseQuota
	CauseRollout      = restart.CauseRollout // the new Pods would fit if the old ones were deleted first
	CauseOther        = restart.CauseOther
)

// Advice is the cause of a problem, and the changes that resolve it, the best one first. It is zero if there is no problem.
//
//	scan.Advice{Problem: "its class has no nodes", Fixes: []review.Fix{addNode}}
type Advice = advise.Advice
