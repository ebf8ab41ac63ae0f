package filter

import (
	"fmt"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file defines the reasons that filters give for rejecting a node.

// Names of the stages that other packages refer to.
const (
	StageAdmission     = "admission"
	StageNodeName      = "node_name"
	StageUnschedulable = "unschedulable"
	StageNodeSelector  = "node_selector"
	StageTaints        = "taints"
	StageResources     = "resources"
	StageHostPorts     = "host_ports"
	StageVolumeLimits  = "node_volume_limits"
	StageVolumeBinding = "volume_binding"
	StageVolumeZone    = "volume_zone"
	StageDevices       = "dynamic_resources"
	StageSpread        = "topology_spread"
	StageAffinity      = "pod_affinity"
	StageAntiAffinity  = "pod_anti_affinity"
	StageTags          = binaryaffinity.Stage
	StageOS            = "os"
	StageRuntime       = "runtime_features"
	StageQuota         = "quota"
)

// Reason explains why a stage dropped a node. Summary, String and Fix format it for display.
// Reasons may be shared between nodes and must not be modified.
type Reason struct {
	Stage string
	// Term is the violated constraint.
	Term string
	// Existing is true if Term belongs to the blocking Pod instead of the request.
	Existing bool
	// TopologyKey is the term's topology key. It is empty if the term has none or the node lacks
	// the label.
	TopologyKey string
	// Lacks is a label that the term needs and the node does not have.
	Lacks string
	// Short lists the insufficient resources.
	Short []Amount
	// Blocking is the existing Pod that causes the conflict.
	Blocking types.NamespacedName

	// Rule describes the failure with the same text for all nodes that fail in the same way. It may
	// be empty if Short is set. Detail adds what is specific to this node or domain.
	Rule, Detail string
	// Remedy is the single change that would pass this stage. If Remedy is empty and Alone is true, the
	// only obstacle is the resource in Short or the Pod in Blocking.
	Remedy string
	Alone  bool
}

// Amount is the requested and available quantity of an insufficient resource, in millicores for cpu
// and base units otherwise. Have is negative on an overcommitted node.
type Amount struct {
	Resource   string
	Need, Have int64
}

func (a Amount) String() string {
	return fmt.Sprintf("%s requests %s, only %s free", a.Resource, podinfo.Quantity(a.Resource, a.Need), podinfo.Quantity(a.Resource, max(a.Have, 0)))
}

// Short formats the missing quantity, for example "600m cpu". On an overcommitted node it exceeds
// the request.
func (a Amount) Short() string {
	return podinfo.Quantity(a.Resource, a.Need-a.Have) + " " + a.Resource
}

// Summary returns text that is the same for all nodes that fail in the same way, for grouping.
func (r *Reason) Summary() string {
	if r.Rule == "" && len(r.Short) > 0 {
		return r.Short[0].String()
	}
	return r.Rule
}

// String returns the full reason, including node-specific details.
func (r *Reason) String() string {
	text := r.Summary() + r.Detail
	for _, more := range r.Short[min(1, len(r.Short)):] { // the summary has the first shortage
		text += "; " + more.String()
	}
	if r.Blocking.Name != "" {
		text += ": " + r.Blocking.String()
	}
	return text
}

// Fix returns the single change that would pass this stage, or "" if there is none.
func (r *Reason) Fix() string {
	switch {
	case r.Remedy != "":
		return r.Remedy
	case !r.Alone: // there are several obstacles
		return ""
	case len(r.Short) > 0:
		return r.Short[0].Short() + " short"
	default:
		return "move " + r.Blocking.String() + " away"
	}
}

// reasonCache lets nodes that fail in the same way share one Reason. K identifies the way.
type reasonCache[K comparable] map[K]*Reason

// get returns the cached reason for a key, calling newReason to create it if necessary.
func (r reasonCache[K]) get(key K, newReason func() *Reason) *Reason {
	reason, ok := r[key]
	if !ok {
		reason = newReason()
		r[key] = reason
	}
	return reason
}

// missingLabelReason returns the reason for a node that lacks a label that a term needs.
func missingLabelReason(key string) *Reason {
	return &Reason{Term: key, Lacks: key, Rule: "node has no label " + key}
}
