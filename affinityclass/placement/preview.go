package placement

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Preview is the predicted placement of one Pod. It does not refer to the snapshot, so it stays
// valid after the snapshot changes.
type Preview struct {
	Object  Ref
	Index   int // index of the request in the list passed to Rank
	Verdict Verdict
	// Transient is true for NoCapacity, where waiting may help.
	Transient bool
	// Shortfall is the limiting resource if the verdict is NoCapacity.
	Shortfall *Shortfall
	// Full explains a shortage that concerns only the nodes allowed by binary affinity, for example
	// "counting only the 2 nodes that satisfy require_with_tag web".
	Full string

	// Running is true for a Pod that already runs on Winner and is not replaced. It has no stages.
	Running bool
	// OldPods is set for a Pod without candidates. It counts the old Pods of its workload that keep
	// running, because the rollout may not delete them until new Pods are available.
	OldPods int

	// Victims lists the Pods that are preempted to make room for this one. It is set only with Options.Preempt.
	Victims []types.NamespacedName

	Winner string // empty when no candidate is left
	Tied   int    // number of candidates that share first place, including the winner
	// Scheduler is the Pod's schedulerName if no known profile has that name. The candidates then
	// pass the default filters, and there is no winner.
	Scheduler string
	Profile   Profile
	Priority  int64
	Forced    bool // Options.Nodes restricted the nodes
	// Informative is false if the Pod's binary affinity preferences could not take effect.
	// InformativeReason then gives the cause: there were fewer than two candidates, or a node that
	// is not a candidate has a better binary affinity score than all candidates. AffineNode names
	// that node. Informative is true for a Pod without preferences.
	Informative       bool
	InformativeReason string
	AffineNode        string
	// Neighbours is the number of scheduled Pods examined for binary affinity.
	Neighbours int
	// FirstOfGroup is like Constraint.FirstOfGroup. It is set only for an Unsatisfiable Pod.
	FirstOfGroup []string

	Total      int         // number of nodes considered
	Candidates []Candidate // best first
	Stages     []Stage     // in order, up to the first that left no node; all stages with Explain
	Cut        bool        // Options.Limit was exceeded, so there is no verdict, stage or candidate
	// Unmodelled lists the features that the Pod uses and the filters do not evaluate. Unread lists
	// the object kinds that the Pod depends on and the snapshot lacks. Both are sorted. If either
	// is non-empty, the verdict is not Fits.
	Unmodelled, Unread []string
	// UnmodelledPoints is the most that unmodelled scoring can add to a node's score.
	UnmodelledPoints int64
	// Matrix has the result for every node that was considered. It is nil without Options.Explain.
	Matrix []NodeReport
}

// Assumed returns the node that later requests assume this Pod to be on. It is the winner, or any
// candidate if another scheduler decides. It is empty if there are no candidates.
func (p *Preview) Assumed() string {
	if len(p.Candidates) == 0 {
		return ""
	}
	return p.Candidates[0].Node
}

// Tie returns the sorted names of the nodes that share first place, or nil if there is no tie. The
// list is built on demand because it can have thousands of entries.
func (p *Preview) Tie() []string {
	if p.Tied < 2 {
		return nil
	}
	names := make([]string, p.Tied)
	for i := range names {
		names[i] = p.Candidates[i].Node
	}
	slices.Sort(names)
	return names
}

// Unknown describes Unmodelled and Unread for display. It returns nil if the preview is complete.
func (p *Preview) Unknown() []string {
	var texts []string
	if len(p.Unmodelled) > 0 {
		texts = append(texts, "not evaluated: "+strings.Join(p.Unmodelled, ", "))
	}
	if len(p.Unread) > 0 {
		texts = append(texts, "not read: "+strings.Join(p.Unread, ", "))
	}
	return texts
}

// Doubtful reports whether missing information could rule out some or all candidates.
func (p *Preview) Doubtful() bool {
	// Preemption does not count, because it can only add candidates.
	return len(p.Unread) > 0 || slices.ContainsFunc(p.Unmodelled, func(what string) bool { return what != podinfo.Preemption })
}

// Shortfall is the limiting resource on the node that is closest to fitting, or in a quota.
type Shortfall struct {
	Node string // empty for a quota
	Amount
	Quota string // namespace/name of the limiting quota
}

// NodeReport is the result for one node when Options.Explain is set.
type NodeReport struct {
	Node    string
	Reasons []*Reason // in stage order; empty for a candidate
	// Fix is the single change that would make the node a candidate, if there is one. Examples are
	// "tolerate dedicated=gpu:NoSchedule" and "600m cpu short".
	Fix string
}

// maxReasonGroups limits the groups that Reasons lists.
const maxReasonGroups = 8

// reasonGroup counts the nodes that were dropped for the same reason.
type reasonGroup struct {
	text  string
	nodes int
}

// Reasons summarizes the dropped nodes, grouped by the first reason each node failed. Groups are
// sorted by size, then alphabetically. To fit in warnings and log lines, it lists at most eight
// groups and then a count of the rest.
func (p *Preview) Reasons() []string { return p.summarizeReasons(maxReasonGroups) }

// AllReasons is like Reasons but lists every group.
func (p *Preview) AllReasons() []string { return p.summarizeReasons(math.MaxInt) }

func (p *Preview) summarizeReasons(maxGroups int) []string {
	groups := p.groupReasons()

	var texts []string
	rest := 0
	for i, g := range groups {
		if i >= maxGroups {
			rest += g.nodes
			continue
		}
		texts = append(texts, fmt.Sprintf("%d node(s): %s", g.nodes, g.text))
	}

	if rest > 0 {
		texts = append(texts, fmt.Sprintf("%d more reason(s) for %d node(s)", len(groups)-maxGroups, rest))
	}
	return texts
}

// Aggregate returns Reasons joined into one line.
func (p *Preview) Aggregate() string {
	return strings.Join(p.Reasons(), "; ")
}

// groupReasons counts the dropped nodes by the reason of their first failing stage.
func (p *Preview) groupReasons() []reasonGroup {
	// With Options.Explain, a node appears in every stage that it fails, and must be counted only once.
	// Otherwise it appears only in the first, so seen can stay empty.
	explained := p.Matrix != nil
	seen := map[string]bool{}

	counts := map[string]int{}
	texts := map[*Reason]string{} // nodes share reasons, so format each only once
	for _, stage := range p.Stages {
		for _, drop := range stage.Dropped {
			if seen[drop.Node] {
				continue
			}
			if explained {
				seen[drop.Node] = true
			}

			if texts[drop.Reason] == "" {
				texts[drop.Reason] = drop.Reason.Summary()
			}
			counts[texts[drop.Reason]]++
		}
	}

	groups := make([]reasonGroup, 0, len(counts))
	for text, nodes := range counts {
		groups = append(groups, reasonGroup{text, nodes})
	}
	slices.SortFunc(groups, func(a, b reasonGroup) int {
		return cmp.Or(cmp.Compare(b.nodes, a.nodes), cmp.Compare(a.text, b.text))
	})
	return groups
}
