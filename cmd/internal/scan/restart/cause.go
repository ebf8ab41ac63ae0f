package restart

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// Cause explains why a Pod finds no node.
type Cause struct {
	Kind CauseKind `json:"kind"`
	// Term is the taint as key=value:Effect, the Pod's own node constraints, the topology key, the
	// resource, a missing CSI driver or the rule of admission, depending on Kind.
	Term string `json:"term,omitempty"`
	// Detail is the explanation of the filter that rejected the most suitable node.
	Detail string `json:"detail,omitempty"`
	// Classes limit the Pod to the nodes that are in all of them or, with Fence, in any of them.
	Classes []string `json:"classes,omitempty"`
	Fence   bool     `json:"fence,omitempty"`
	// Rivals are the workloads that compete for the same nodes. One of them may stay Pending instead.
	Rivals []inventory.Object `json:"rivals,omitempty"`

	// VolumeInUse is true if another Pod holds one of the Pod's volumes, so more nodes would not help.
	VolumeInUse bool `json:"-"`
	// LacksDriver is true for a CauseVolume if the Pod gets a node, but that lacks the CSI driver in Term.
	LacksDriver bool `json:"-"`
	// Taints keep the Pod off all nodes that have enough of the resource in Term. Only CauseResource can have them.
	Taints []string `json:"-"`
	// MissingPriorityClass is set for a CauseAdmission if the Pod names a PriorityClass that does not exist.
	MissingPriorityClass string `json:"-"`
	// IsFromScheduler is true if Detail quotes the real scheduler, because the simulation finds a node.
	IsFromScheduler bool `json:"-"`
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
	CauseResource     CauseKind = "Resource" // no node that the Pod can use has enough of a resource, even if only DaemonSets run there
	CauseQuota        CauseKind = "Quota"
	CauseAdmission    CauseKind = "Admission" // another built-in admission plugin rejects the Pod, such as Priority or LimitRanger
	CauseRollout      CauseKind = "Rollout"   // the new Pods would fit if the old ones were deleted first
	CauseOther        CauseKind = "Other"
)

// NewCause returns a Cause that names the classes to whose nodes the policy limits a Pod.
func NewCause(kind CauseKind, l nodelimit.Limit) *Cause {
	c := &Cause{Kind: kind, Fence: l.ByNamespace}
	for _, class := range l.Classes {
		c.Classes = append(c.Classes, class.Name())
	}
	return c
}

// IsRejection reports whether the API server would not create the Pod, which thus never becomes Pending. c may be nil.
func (c *Cause) IsRejection() bool {
	return c != nil && (c.Kind == CauseQuota || c.Kind == CauseAdmission)
}

// LacksSuitableNodes reports whether no node of the class matches the Pod's own constraints, volumes or requests,
// however much capacity is free.
func (c *Cause) LacksSuitableNodes() bool {
	return c.Kind == CauseSelector || c.Kind == CauseVolume || c.Kind == CauseResource
}

// causeByStage has the scheduler's filters that imply a kind of Cause.
var causeByStage = map[string]CauseKind{
	placement.StageNodeSelector:  CauseSelector,
	placement.StageNodeName:      CauseSelector,
	placement.StageTaints:        CauseTaint,
	placement.StageUnschedulable: CauseCordon,
	placement.StageVolumeBinding: CauseVolume,
	placement.StageVolumeZone:    CauseVolume,
	stageCSIDriver:               CauseVolume,
	placement.StageSpread:        CauseSpread,
	placement.StageAntiAffinity:  CauseAntiAffinity,
	placement.StageAffinity:      CauseAffinity,
	placement.StageTags:          CauseAffinity,
}

// CauseOfReason returns the Cause that a filter implies if nothing else is known.
func CauseOfReason(reason *placement.Reason) *Cause {
	switch reason.Stage {
	case placement.StageResources, placement.StageVolumeLimits:
		return &Cause{Kind: CauseCapacity}
	case placement.StageQuota:
		return &Cause{Kind: CauseQuota}
	}
	return &Cause{Kind: cmp.Or(causeByStage[reason.Stage], CauseOther), Term: topologyKeyOf(reason)}
}

// topologyKeyOf returns the topology key of the constraint between Pods that a reason names, or "".
func topologyKeyOf(reason *placement.Reason) string {
	switch causeByStage[reason.Stage] {
	case CauseSpread, CauseAntiAffinity, CauseAffinity:
		return reason.TopologyKey
	}
	return ""
}

// causeKindOf classifies the reason why no node fits a new Pod. What the restart as a whole shows takes
// precedence over the filter that rejected the Pod.
func causeKindOf(c *inventory.Cluster, limit nodelimit.Limit, reason *placement.Reason, result *placement.RestartResult) CauseKind {
	// Pending and Conflicts count the Pods that find no node even after all old ones are deleted. If there are none,
	// only the old Pods are in the way, unless the restart is Displaced: it then fails because of other workloads.
	fitsWithoutOldPods := !result.Displaced && result.Pending+result.Conflicts == 0
	switch {
	case reason.Stage == placement.StageAdmission:
		return CauseAdmission
	case !slices.ContainsFunc(c.Nodes(), limit.Has):
		return CauseNoNode
	case reason.Stage == placement.StageQuota:
		return CauseQuota
	case fitsWithoutOldPods:
		return CauseRollout
	case result.Full: // only free resources are lacking
		return CauseCapacity
	case reason.Stage == placement.StageResources && len(reason.Short) > 0: // Short lists the insufficient resources
		return CauseResource
	}
	return cmp.Or(causeByStage[reason.Stage], CauseOther)
}

// causeOf explains why no node fits a new Pod.
func causeOf(admitted *admit.Admission, next admit.Replica, limit nodelimit.Limit, reason *placement.Reason, result *placement.RestartResult) *Cause {
	c := NewCause(causeKindOf(admitted.Cluster, limit, reason, result), limit)
	c.VolumeInUse = reason.Stage == "volume_restrictions"
	const maxDetailBytes = 256
	if c.Kind != CauseNoNode && c.Kind != CauseSelector {
		c.Detail = bounded.Shorten(reason.Summary(), maxDetailBytes)
	}

	switch c.Kind {
	case CauseCapacity, CauseResource, CauseQuota: // a quota has no Term if it rejects a container that omits a resource
		if len(reason.Short) > 0 {
			c.Term = reason.Short[0].Resource
		}
	case CauseAdmission:
		_, admission := admitted.AdmitNextPod(next, admit.WithPolicy)
		c.Term, c.MissingPriorityClass = bounded.Shorten(admission.Rejected, maxDetailBytes), admission.MissingPriorityClass
	case CauseSelector:
		c.Term = constraints.Describe(withUnmatchedConstraints(admitted.NextPod(next, admit.WithoutPolicy), admitted.Cluster.Nodes(), limit))
	case CauseVolume:
		if reason.Stage == stageCSIDriver {
			c.LacksDriver, c.Term = true, reason.Term
		}
	case CauseTaint:
		c.Term = reason.Term
	case CauseSpread:
		c.Term = cmp.Or(reason.TopologyKey, reason.Lacks) // Lacks is a label that the node does not have
	case CauseAntiAffinity, CauseAffinity:
		c.Term = reason.TopologyKey
	}

	// The reason describes only the node that passed the most filters. A tainted node may have the resource.
	if c.Kind == CauseResource {
		pod := admitted.NextPod(next, admit.WithPolicy)
		c.Taints = taintsOfProviders(admitted.Cluster.Nodes(), limit, pod, reason.Short[0])
	}
	return c
}

// withUnmatchedConstraints returns a Pod with only the nodeSelector entries that no node of a limit has. If there are none,
// only a combination or the node affinity can be at fault, and it returns the Pod as it is.
func withUnmatchedConstraints(pod *corev1.Pod, nodes []*corev1.Node, limit nodelimit.Limit) *corev1.Pod {
	unmatched := maps.Clone(pod.Spec.NodeSelector)
	maps.DeleteFunc(unmatched, func(key, value string) bool {
		return slices.ContainsFunc(nodes, func(node *corev1.Node) bool {
			return limit.Has(node) && labels.Set(node.Labels).Has(key) && node.Labels[key] == value
		})
	})
	if len(unmatched) == 0 {
		return pod
	}
	return &corev1.Pod{Spec: corev1.PodSpec{NodeSelector: unmatched}}
}

// taintsOfProviders returns the taints that keep a Pod off the nodes of a limit that have enough of a resource. It
// returns nil if there is no such node, or if the Pod tolerates the taints of one.
func taintsOfProviders(nodes []*corev1.Node, limit nodelimit.Limit, pod *corev1.Pod, request placement.Amount) []string {
	var taints []corev1.Taint
	for _, node := range nodes {
		isProvider := limit.Has(node) && placement.Allocatable(node)[corev1.ResourceName(request.Resource)] >= request.Need
		if !isProvider {
			continue
		}

		untolerated := constraints.Untolerated(node, pod.Spec.Tolerations)
		if len(untolerated) == 0 {
			return nil
		}
		taints = append(taints, untolerated...)
	}

	return fixbuilder.TaintNames(taints)
}

// Rejection is what the real scheduler reports about a Pending Pod.
type Rejection struct {
	Cause       *Cause
	ByAffinity  bool // it has ruled out nodes for that reason
	ByTaint     bool // it has ruled out nodes for that reason
	ByRequests  bool // some nodes lack free CPU or memory
	ByClaim     bool // a claim is missing, unbound or being deleted
	ByOtherPods bool // it has ruled out nodes by the Pod's own Pod affinity, anti-affinity or spread
}

// ParseRejection reads the message of a Pod's PodScheduled condition, which has no structured form.
func ParseRejection(message string, limit nodelimit.Limit) Rejection {
	reasons, _, _ := strings.Cut(message, " preemption:")
	c := NewCause(CauseOther, limit)
	c.Detail, c.IsFromScheduler = "the scheduler reports: "+reasons, true
	if strings.Contains(reasons, "Insufficient") || strings.Contains(reasons, "Too many pods") {
		c.Kind = CauseCapacity
	}

	return Rejection{
		Cause:       c,
		ByAffinity:  strings.Contains(reasons, "node affinity"),
		ByTaint:     strings.Contains(reasons, "untolerated taint"),
		ByRequests:  strings.Contains(reasons, "Insufficient cpu") || strings.Contains(reasons, "Insufficient memory"),
		ByClaim:     strings.Contains(strings.ToLower(reasons), "persistentvolumeclaim"),
		ByOtherPods: strings.Contains(reasons, "didn't match pod "),
	}
}
