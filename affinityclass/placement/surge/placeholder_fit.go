package surge

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file finds the existing nodes that have room for the placeholder Pod, which reserves
// capacity for the Pods that a drain will evict.

// Size is a reservation and the nodes that fit its placeholder.
type Size struct {
	*Reservation
	// Absorb lists, sorted, the existing nodes that fit the placeholder. If it is empty, a new node
	// is needed, unless OverQuota is set.
	Absorb   []string
	Excluded []Exclusion // the other nodes, sorted by name
	Why      []string    // summary of the reasons in Excluded
	Priority int64       // the placeholder's priority
	// OverQuota is the reason why a quota rejects the placeholder, or nil. A new node would not
	// help.
	OverQuota *placement.Reason
	// Denied is the reason why admission would reject the placeholder, or "". Unread lists what
	// could not be read to find that out.
	Denied string
	Unread []string
	// Unplaced lists, sorted, the Pods that some node in Absorb rejects. A placeholder on that node
	// reserves nothing for them.
	Unplaced []types.NamespacedName
	Headroom Headroom          // empty if the Question has no Budget
	Short    placement.Amounts // by how much the reservation exceeds the Budget
}

// Exclusion is a node that does not fit the placeholder, with the reason.
type Exclusion struct {
	Node   string
	Reason *placement.Reason
}

// evaluateSize sizes the placeholder for a mode and finds the nodes that fit it.
// If the mode is the one in the Question (a.Mode), it also stores the placeholder Pod in the report.
func (a *auditor) evaluateSize(mode Mode) (*Size, error) {
	size := &Size{Reservation: Reserve(a.candidate, mode)}
	if !size.Reserves() {
		return size, nil
	}

	pod, request, err := a.placeholderRequest(size.Reservation, &a.placeholder)
	if err != nil {
		return nil, err
	}
	if mode == a.Mode {
		a.report.Placeholder = pod
	}

	// Check the limits that do not depend on the node.
	if a.Budget != nil {
		size.Headroom, size.Short = a.Budget.Check(size.Reservation)
	}
	size.Denied = request.Admission.Rejected
	size.Unread = request.Admission.Unread
	size.OverQuota = a.cordoned.OverQuota(request)

	// The placeholder is scheduled before the drain. In a.cordoned the node is cordoned, but its Pods still run.
	preview := a.cordoned.Preview(request, placement.Options{})
	size.Absorb = sortedCandidateNames(preview)
	size.Why = preview.Reasons()
	size.Priority = preview.Priority
	for _, stage := range preview.Stages {
		for _, drop := range stage.Dropped {
			size.Excluded = append(size.Excluded, Exclusion{drop.Node, drop.Reason})
		}
	}
	slices.SortFunc(size.Excluded, func(a, b Exclusion) int { return cmp.Compare(a.Node, b.Node) })
	return size, nil
}

func sortedCandidateNames(p *placement.Preview) []string {
	names := make([]string, len(p.Candidates))
	for i := range p.Candidates {
		names[i] = p.Candidates[i].Node
	}
	slices.Sort(names)
	return names
}

// collectUnplaced fills Unplaced from the results for the nodes in Absorb.
func (s *Size) collectUnplaced(hosts []Host) {
	for _, host := range hosts {
		if _, absorbs := slices.BinarySearch(s.Absorb, host.Node); absorbs {
			for _, refused := range host.Refused {
				s.Unplaced = append(s.Unplaced, refused.Pod)
			}
		}
	}
	s.Unplaced = slices.Compact(sortKeys(s.Unplaced))
}
