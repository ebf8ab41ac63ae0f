package placement

import (
	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/score"
)

// Snapshot holds the cluster state that affects placement. Concurrent reads are safe, but a write
// must not overlap with any other call; guard it with a sync.RWMutex.
//
// It copies what it needs, so callers may modify objects after passing them in.
//
// SetNode and SetPod are enough for most Pods. The embedded type has the methods that load and remove the
// rest of the state:
//
//	SetNamespace(*v1.Namespace)                 labels, for the namespaceSelector of a Pod affinity term
//	Set(metav1.Object)                          an object of an ObjectKind, such as a claim or a volume
//	SetRead(ObjectKind, bool)                   whether all objects of that kind have been loaded
//	SetMachine(json []byte) error               a Kairon Machine
//	SetMachineQuota(MachineQuota)
//	RemoveNode(name string)
//	RemoveNamespace(name string)
//	RemovePod(types.NamespacedName)
//	RemoveMachine(types.NamespacedName)
//	Remove(ObjectKind, types.NamespacedName)
type Snapshot struct{ *cluster.Snapshot }

// NewSnapshot returns an empty snapshot.
func NewSnapshot() *Snapshot {
	return &Snapshot{cluster.NewSnapshot()}
}

// The next two methods only forward, because go doc omits the methods of a type that is embedded from another
// package. Their receivers are values, because a Snapshot value has the embedded methods too.

// SetNode adds or updates a node.
func (s Snapshot) SetNode(object *v1.Node) { s.Snapshot.SetNode(object) }

// SetPod adds or updates a Pod on the node in its spec.nodeName. An unscheduled or finished Pod is removed instead.
func (s Snapshot) SetPod(object *v1.Pod) { s.Snapshot.SetPod(object) }

// isExistingNode reports whether n, which may be nil, has a Node object. The snapshot also keeps an entry for a
// missing node while Pods are still assigned to it.
func isExistingNode(n *cluster.NodeInfo) bool { return n != nil && n.Node != nil }

// hasUnknownCapacity reports whether a node has no allocatable Pods in its status. The simulation of a restart
// treats the capacity of such a node as unknown, and not as zero.
func hasUnknownCapacity(n *cluster.NodeInfo) bool { return n.MaxPods == 0 }

// ObjectKind is the kind of an object that the snapshot stores whole.
type ObjectKind = cluster.ObjectKind

// The kinds that Snapshot.Set accepts.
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
	MachineQuotas          = cluster.MachineQuotas // set with SetMachineQuota instead
)

// MachineQuota limits the Machines of a namespace. Hard may contain machines (a count), cpu and
// memory. Usage is computed from the scheduled Machines.
type MachineQuota = cluster.MachineQuota

type (
	// Scheduler is kube-scheduler's configuration, with one profile per schedulerName. Package
	// schedulerconfig builds it from a KubeSchedulerConfiguration.
	Scheduler = cluster.Scheduler
	// SchedulerProfile holds the plugin settings of one profile.
	SchedulerProfile = cluster.Profile
	// WeightedResource is a resource that a plugin scores, with its weight.
	WeightedResource = cluster.WeightedResource
	// ShapePoint is one point of the RequestedToCapacityRatio scoring function.
	ShapePoint = cluster.ShapePoint
)

// DefaultProfile returns kube-scheduler's default profile.
func DefaultProfile() *SchedulerProfile { return cluster.DefaultProfile() }

// DefaultConstraint compiles one of a profile's default spread constraints. It applies to Pods that
// have no constraints of their own, and counts the Pods that their controller selects.
func DefaultConstraint(raw *v1.TopologySpreadConstraint) podinfo.SpreadConstraint {
	return podinfo.NewSpreadConstraint(raw, nil) // no selector yet, because it comes from each Pod's controller
}

// MaxNodeScore is the highest score that a plugin gives a node, before weighting.
const MaxNodeScore = score.MaxNodeScore
