package restart

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/nodelimit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
)

// Cause says why a Pod finds no node. audit.Cause documents its fields and kinds.
type Cause struct {
	Kind         CauseKind
	Term, Detail string
	Classes      []string
	Fence        bool
	Rivals       []inventory.Object
	VolumeInUse  bool // another Pod holds one of its volumes, so more nodes would not help
}

// CauseKind names the filter that rejects the nodes of a class.
type CauseKind string

// The kinds of Cause.
const (
	CauseNoNode       CauseKind = "NoNode"   // the class has no node
	CauseSelector     CauseKind = "Selector" // the Pod's own node constraints exclude the class's nodes
	CauseTaint        CauseKind = "Taint"
	CauseCordon       CauseKind = "Cordon"
	CauseVolume       CauseKind = "Volume"
	CauseSpread       CauseKind = "Spread"
	CauseAntiAffinity CauseKind = "AntiAffinity"
	CauseAffinity     CauseKind = "Affinity"
	CauseCapacity     CauseKind = "Capacity" // a node would fit if its resources were free
	CauseResource     CauseKind = "Resource" // no node has enough of a resource, even when it is empty
	CauseQuota        CauseKind = "Quota"
	CauseRollout      CauseKind = "Rollout" // the new Pods would fit if the old ones were deleted first
	CauseOther        CauseKind = "Other"
)

// NewCause returns a Cause that names the classes of a limit.
func NewCause(kind CauseKind, l nodelimit.Limit) *Cause {
	c := &Cause{Kind: kind, Fence: l.Fence}
	for _, class := range l.Classes {
		c.Classes = append(c.Classes, class.Name())
	}
	return c
}

// causeOf classifies the reason why no node fits a new Pod.
func causeOf(admitted *admit.Result, next admit.Replica, limit nodelimit.Limit, reason *placement.Reason, result *placement.RestartResult) *Cause {
	c := NewCause(CauseOther, limit)
	c.Detail = bounded.Shorten(reason.Summary(), 256)
	c.VolumeInUse = reason.Stage == "volume_restrictions"
	fitsWithoutOldPods := !result.Displaced && result.Pending+result.Conflicts == 0
	switch stage := reason.Stage; {
	case !slices.ContainsFunc(admitted.Cluster.Nodes(), limit.Has):
		c.Kind, c.Detail = CauseNoNode, ""
	case stage == placement.StageQuota:
		c.Kind = CauseQuota
	case fitsWithoutOldPods:
		c.Kind = CauseRollout
	case result.Full:
		c.Kind = CauseCapacity
		if len(reason.Short) > 0 {
			c.Term = reason.Short[0].Resource
		}
	case stage == placement.StageNodeSelector || stage == placement.StageNodeName:
		c.Kind, c.Term, c.Detail = CauseSelector, constraints.Describe(admitted.NextPod(next, admit.WithoutPolicy)), ""
	case stage == placement.StageResources && len(reason.Short) > 0:
		c.Kind, c.Term = CauseResource, reason.Short[0].Resource
	case stage == placement.StageTaints:
		c.Kind, c.Term = CauseTaint, reason.Term
	case stage == placement.StageUnschedulable:
		c.Kind = CauseCordon
	case stage == placement.StageVolumeBinding || stage == placement.StageVolumeZone:
		c.Kind = CauseVolume
	case stage == placement.StageSpread:
		c.Kind, c.Term = CauseSpread, cmp.Or(reason.TopologyKey, reason.Lacks)
	case stage == placement.StageAntiAffinity:
		c.Kind, c.Term = CauseAntiAffinity, reason.TopologyKey
	case stage == placement.StageAffinity || stage == placement.StageTags:
		c.Kind, c.Term = CauseAffinity, reason.TopologyKey
	}
	return c
}

// Rejection is what the real scheduler reports about a Pending Pod.
type Rejection struct {
	Cause               *Cause
	ByAffinity, ByTaint bool // it has ruled out nodes for that reason
}

// ParseRejection reads the message of a Pod's PodScheduled condition, which has no structured form.
func ParseRejection(message string, limit nodelimit.Limit) Rejection {
	reasons, _, _ := strings.Cut(message, " preemption:")
	c := NewCause(CauseOther, limit)
	c.Detail = "the scheduler reports: " + reasons
	if strings.Contains(reasons, "Insufficient") || strings.Contains(reasons, "Too many pods") {
		c.Kind = CauseCapacity
	}
	return Rejection{Cause: c, ByAffinity: strings.Contains(reasons, "node affinity"), ByTaint: strings.Contains(reasons, "untolerated taint")}
}
