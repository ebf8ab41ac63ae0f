package diagnose

import (
	"cmp"
	"slices"
)

// Result says what happens to the Pods of a workload.
type Result string

// The results, from worst to best. Only a predicted change has ResultEvicted and ResultMismatched.
//
//reference:table results
const (
	// ResultDenied means that new Pods are denied.
	ResultDenied Result = "Denied"

	// ResultPending means that Pods are Pending (`observed` is true), or new ones would be.
	ResultPending Result = "Pending"

	// ResultEvicted means that the change evicts running Pods. Only `impact` reports this.
	ResultEvicted Result = "Evicted"

	// ResultPreempts means that new Pods would evict others, which would not run again.
	ResultPreempts Result = "Preempts"

	// ResultMismatched means that running Pods would no longer match the labels of their nodes, or a DaemonSet would
	// lose a node.
	//
	// The DaemonSet loses it at once or at its next rollout. Only `impact` and `adopt --undo` report this.
	ResultMismatched Result = "Mismatched"

	// ResultStale means that Pending Pods keep old constraints that allow forbidden nodes.
	//
	// Those are the nodes outside the allowed classes of their namespace, and those that are reserved for others.
	ResultStale Result = "Stale"

	// ResultMayStayPending means that new Pods find no node now, but that may change. For example, their class is
	// full.
	ResultMayStayPending Result = "MayStayPending"

	// ResultUnknown means that nothing shows that new Pods would run.
	//
	// This includes a Job whose `managedBy` names another controller. If this finding has the severity `note` and the
	// workload also has one with the severity `warning`, the warning decides the result.
	ResultUnknown Result = "Unknown"

	// ResultTolerated means that Pods are admitted despite a violation.
	ResultTolerated Result = "Tolerated"

	// ResultCapacity means that new Pods may lack room. It is never a problem.
	//
	// The order of events decides, they preempt Pods that may run again, or they wait for an autoscaler.
	ResultCapacity Result = "Capacity"

	// ResultForeign means that Pods run on reserved nodes that they may not use.
	ResultForeign Result = "Foreign"

	// ResultOutside means that Pods run outside their class until they restart, or are Pending and can start there.
	ResultOutside Result = "Outside"

	// ResultAttention means that the workload has another finding, such as an annotation without effect.
	ResultAttention Result = "NeedsAttention"

	// ResultRuns means that new Pods would run, and there is no finding.
	ResultRuns Result = "Runs"
)

var resultsWorstFirst = []Result{
	ResultDenied, ResultPending, ResultEvicted, ResultPreempts, ResultMismatched, ResultStale, ResultMayStayPending,
	ResultUnknown, ResultTolerated, ResultCapacity, ResultForeign, ResultOutside, ResultAttention, ResultRuns,
}

// CompareResults sorts the worse Result first. The empty Result counts as ResultUnknown.
func CompareResults(a, b Result) int {
	position := func(r Result) int { return slices.Index(resultsWorstFirst, cmp.Or(r, ResultUnknown)) }
	return cmp.Compare(position(a), position(b))
}

// isPending reports whether Pods with this Result find no node now.
func (r Result) isPending() bool { return r == ResultPending || r == ResultMayStayPending }

// Outcome says what would happen to the Pods of a workload if they were created again now. It summarizes the Results
// of all its findings for a report, and ranks none of them.
type Outcome string

// The outcomes, from best to worst.
const (
	OutcomeRuns    Outcome = "runs"
	OutcomeUnknown Outcome = "unknown"
	OutcomePending Outcome = "pending"
	OutcomeDenied  Outcome = "denied"
)

// outcomeOf returns the worst Outcome that the results show.
func outcomeOf(results []Result) Outcome {
	switch {
	case slices.Contains(results, ResultDenied):
		return OutcomeDenied
	case slices.ContainsFunc(results, Result.isPending):
		return OutcomePending
	case slices.Contains(results, ResultUnknown), slices.Contains(results, ResultCapacity):
		return OutcomeUnknown
	}
	return OutcomeRuns
}
