package score

import (
	"math"

	"k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// This file scores nodes by how well their storage fits a Pod's unbound PersistentVolumeClaims.

// volumeBinding scores, per StorageClass, how much of the matched volumes the unbound claims would
// use. If no existing volume matched, it uses the capacity for provisioning instead. Bound claims
// do not count.
// Source: VolumeBinding.Score and buildScorerFunction of kube-scheduler's plugin volumebinding, v1.37.2.
type volumeBinding struct{ *cluster.Cycle }

func (s *volumeBinding) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	s.Cycle = c
	return len(c.Bindings) > 0
}

// storageUsage is the requested and available bytes of one StorageClass.
type storageUsage struct{ requested, capacity int64 }

func (s *volumeBinding) Score(n *cluster.NodeInfo) int64 {
	classes := usageByClass(s.Bindings[n], existingVolumes)
	if len(classes) == 0 {
		classes = usageByClass(s.Bindings[n], provisionedVolumes)
	}
	if len(classes) == 0 {
		return 0
	}

	sum := int64(0)
	for _, class := range classes {
		percentUsed := int64(100)
		if class.capacity > 0 && class.requested <= class.capacity {
			percentUsed = class.requested * 100 / class.capacity
		}
		sum += interpolateShape(s.Profile.VolumeShape, percentUsed)
	}
	return int64(math.Round(float64(sum) / float64(len(classes))))
}

// volumeOrigin is where an unbound claim gets its volume.
type volumeOrigin int

const (
	existingVolumes    volumeOrigin = iota // a PersistentVolume that already exists
	provisionedVolumes                     // a new one, from the CSIStorageCapacity in Binding.Room
)

// usageByClass sums, per StorageClass, the bindings whose volumes have the given origin.
func usageByClass(all []cluster.Binding, origin volumeOrigin) map[string]storageUsage {
	found := map[string]storageUsage{}
	for _, b := range all {
		name := volume.GetPersistentVolumeClaimClass(b.Claim)
		class := found[name]
		switch {
		case origin == existingVolumes && b.Volume != nil:
			class.capacity += b.Volume.Spec.Capacity.Storage().Value()
		case origin == provisionedVolumes && b.Room != nil && b.Room.Capacity != nil:
			class.capacity = b.Room.Capacity.Value() // shared by all claims of the class
		default:
			continue
		}
		class.requested += b.Claim.Spec.Resources.Requests.Storage().Value()
		found[name] = class
	}
	return found
}
