package filter

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file holds the node filters that apply only to Kairon Machines (virtual machines).

// Kairon's node labels. Each applies only if some node has it, so that a snapshot without them still
// gives a prediction.
const (
	capableLabel  = "kairon.zyvor.dev/capable"
	pinnableLabel = "kairon.zyvor.dev/pinnable-cpus"
)

func anyNodeHas(c *cluster.Cycle, label string) bool {
	return slices.ContainsFunc(c.Order, func(n *cluster.NodeInfo) bool { _, has := n.Node.Labels[label]; return has })
}

// capable drops the nodes that are not labelled as able to run Machines. It is among the filters only if some node
// has the label.
type capable struct{ reason Reason }

func (f *capable) PreFilter(*cluster.Cycle, []*cluster.NodeInfo) bool {
	f.reason = Reason{Term: capableLabel + "=true", Rule: "node is not labelled " + capableLabel + "=true"}
	return true
}

func (f *capable) Filter(n *cluster.NodeInfo) *Reason {
	if n.Node.Labels[capableLabel] == "true" {
		return nil
	}
	return &f.reason
}

// nodeReady is Kairon's filter that drops nodes that are not Ready. Pods do not need it, because
// such nodes are tainted.
type nodeReady struct{ reason Reason }

func (f *nodeReady) PreFilter(*cluster.Cycle, []*cluster.NodeInfo) bool {
	f.reason.Rule = "node not Ready"
	return true
}

func (f *nodeReady) Filter(n *cluster.NodeInfo) *Reason {
	if n.Ready {
		return nil
	}
	return &f.reason
}

// architecture drops nodes whose CPU architecture differs from the one that a Machine requests.
type architecture struct {
	want   string
	reason *Reason
}

func (f *architecture) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.want = c.Pod.Architecture
	f.reason = &Reason{Term: v1.LabelArchStable + "=" + f.want, Rule: "architecture " + f.want + " not satisfied"}
	return f.want != ""
}

func (f *architecture) Filter(n *cluster.NodeInfo) *Reason {
	if n.Node.Labels[v1.LabelArchStable] == f.want {
		return nil
	}
	return f.reason
}

// cpuPinning drops nodes that have too few unpinned CPUs for a Machine that pins its CPUs.
type cpuPinning struct {
	*cluster.Cycle
	labelled bool // nodes list their pinnable CPUs; otherwise all allocatable CPUs count
}

func (f *cpuPinning) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.Cycle = c
	pinsCPUs := c.Pod.Pinned > 0
	f.labelled = pinsCPUs && anyNodeHas(c, pinnableLabel)
	return pinsCPUs
}

func (f *cpuPinning) Filter(n *cluster.NodeInfo) *Reason {
	pinnable := n.Allocatable.Of(podinfo.ResourceOf("cpu")) / 1000 // from millicores
	if f.labelled {
		pinnable = countCPUs(n.Node.Labels[pinnableLabel])
	}

	free := pinnable - f.Others(n).Pinned // Others is the load on the node without this Machine
	if f.Pod.Pinned <= free {
		return nil
	}
	return &Reason{
		Rule:  fmt.Sprintf("cpuPinning requests %d vCPU(s), only %d free", f.Pod.Pinned, max(free, 0)),
		Short: []Amount{{"vCPU", f.Pod.Pinned, free}},
		Alone: true, // the shortage is the only obstacle in this filter
	}
}

// countCPUs returns the number of CPUs in a list such as 2_4-8, or 0 if the list is invalid. Entries
// are separated by underscores, because a label value cannot contain commas.
func countCPUs(list string) int64 {
	type cpuRange struct{ start, end uint64 } // end is exclusive

	var ranges []cpuRange
	for entry := range strings.SplitSeq(list, "_") {
		from, to, isRange := strings.Cut(entry, "-")
		if !isRange {
			to = from
		}
		first, firstErr := strconv.ParseUint(from, 10, 32)
		last, lastErr := strconv.ParseUint(to, 10, 32)
		if firstErr != nil || lastErr != nil || first > last {
			return 0
		}
		ranges = append(ranges, cpuRange{start: first, end: last + 1})
	}

	// Ranges may overlap, so count only the part of each that lies beyond the earlier ones.
	slices.SortFunc(ranges, func(a, b cpuRange) int { return cmp.Compare(a.start, b.start) })
	var count int64
	var countedUpTo uint64
	for _, r := range ranges {
		if r.end > countedUpTo {
			count += int64(r.end - max(r.start, countedUpTo))
			countedUpTo = r.end
		}
	}
	return count
}
