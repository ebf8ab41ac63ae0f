package placement

import (
	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/score"
)

// Snapshot is what bears on a placement. It has one writer: the methods that
// change it must not run while another of its methods does. Reading is safe from
// many goroutines, so a sync.RWMutex around it is enough.
//
// It copies what it needs; objects given to it may change afterwards.
type Snapshot struct{ *cluster.Snapshot }

// NewSnapshot returns a snapshot that is empty.
func NewSnapshot() *Snapshot {
	return &Snapshot{cluster.NewSnapshot()}
}

// Resident is a placed Pod, with what it takes of its node: cpu in thousandths, memory in bytes.
type Resident = cluster.Resident

// ObjectKind is a kind of objects that are kept as they are.
type ObjectKind = cluster.ObjectKind

// The kinds that Snapshot.Set takes.
const (
	PersistentVolumeClaims = cluster.PersistentVolumeClaims
	PersistentVolumes      = cluster.PersistentVolumes
	StorageClasses         = cluster.StorageClasses
	CSINodes               = cluster.CSINodes
	CSIDrivers             = cluster.CSIDrivers
	CSIStorageCapacities   = cluster.CSIStorageCapacities
	VolumeAttachments      = cluster.VolumeAttachments
	ResourceClaims         = cluster.ResourceClaims
	ResourceClaimTemplates = cluster.ResourceClaimTemplates
	ResourceSlices         = cluster.ResourceSlices
	DeviceClasses          = cluster.DeviceClasses
	DeviceTaintRules       = cluster.DeviceTaintRules
	PriorityClasses        = cluster.PriorityClasses
	ResourceQuotas         = cluster.ResourceQuotas
	MachineQuotas          = cluster.MachineQuotas // which SetMachineQuota sets
)

// MachineQuota limits the Machines of a namespace. Hard may name machines (how
// many), cpu and memory; what is used is what the placed Machines use.
type MachineQuota = cluster.MachineQuota

type (
	// Scheduler is what kube-scheduler is configured to do: a profile for each schedulerName.
	// Package schedulerconfig makes it of a KubeSchedulerConfiguration.
	Scheduler = cluster.Scheduler
	// SchedulerProfile is what one profile tells the plugins.
	SchedulerProfile = cluster.Profile
	// ScoringStrategy is how NodeResourcesFit scores what is free of a node.
	ScoringStrategy = cluster.Strategy
	// WeightedResource is a resource that a plugin scores, with its weight.
	WeightedResource = cluster.WeightedResource
	// ShapePoint is the score at a share of use, of the strategy RequestedToCapacityRatio.
	ShapePoint = cluster.ShapePoint
)

// DefaultProfile is that of a kube-scheduler without a configuration.
func DefaultProfile() *SchedulerProfile { return cluster.DefaultProfile() }

// DefaultConstraint is a spread constraint of a profile: each Pod that has none of its own is
// spread by it, with those that its Services and its controller select.
func DefaultConstraint(raw *v1.TopologySpreadConstraint) podinfo.SpreadConstraint {
	return podinfo.NewSpreadConstraint(raw, nil)
}

// MaxNodeScore is the most that a plugin gives a node, before its weight.
const MaxNodeScore = score.MaxNodeScore
