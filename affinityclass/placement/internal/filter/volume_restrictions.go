package filter

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// volumeRestrictions implements kube-scheduler's VolumeRestrictions filter. It rejects
// ReadWriteOncePod claims that are in use anywhere, and inline disks that another Pod on the node
// has mounted.
type volumeRestrictions struct {
	*cluster.Cycle
	exclusiveClaims []string // names of ReadWriteOncePod claims
	disks           []*v1.Volume
	used            *Reason // if set, applies to every node
}

func (f *volumeRestrictions) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.Cycle = c
	for i := range c.Pod.Volumes {
		v := &c.Pod.Volumes[i]
		if v.Disk != nil {
			f.disks = append(f.disks, v.Disk)
		} else if claim := c.Claim(v); claim != nil && !v.Ephemeral && slices.Contains(claim.Spec.AccessModes, v1.ReadWriteOncePod) {
			f.exclusiveClaims = append(f.exclusiveClaims, claim.Name)
		}
	}
	for i := 0; len(f.exclusiveClaims) > 0 && i < len(c.Slots); i++ {
		if n := c.Slots[i]; n != nil && c.Spend(1) {
			if user := f.findConflict(n, nil); user != nil && (f.used == nil || user.Blocking.Name < f.used.Blocking.Name) { // slot order depends on insertion order, so choose by name
				f.used = user
			}
		}
	}
	return len(f.exclusiveClaims)+len(f.disks) > 0
}

func (f *volumeRestrictions) Filter(n *cluster.NodeInfo) *Reason {
	if f.used != nil {
		return f.used
	}
	return f.findConflict(n, f.disks) // a Pod may have been added since PreFilter
}

// findConflict returns a reason if a Pod on the node uses one of the request's ReadWriteOncePod
// claims or conflicts with one of the disks.
func (f *volumeRestrictions) findConflict(n *cluster.NodeInfo, disks []*v1.Volume) *Reason {
	for _, p := range f.Mounts(n) {
		if !f.Spend(len(p.Extra.Volumes) * (len(disks) + len(f.exclusiveClaims))) {
			return nil
		}
		for i := range p.Extra.Volumes {
			v := &p.Extra.Volumes[i]
			if v.Disk != nil {
				for _, disk := range disks {
					if f.Hears(p) && f.Spend(countMonitors(disk)*countMonitors(v.Disk)/16) && isVolumeConflict(disk, v.Disk) {
						return &Reason{Rule: "volume " + disk.Name + " is already mounted by a Pod on the node", Blocking: p.Key()}
					}
				}
			} else if name := v.Claim(p.Name); !v.Ephemeral && p.Group.In.Name == f.Pod.Object.Namespace && slices.Contains(f.exclusiveClaims, name) {
				return &Reason{
					Rule:     "claim " + f.Pod.Object.Namespace + "/" + name + " is ReadWriteOncePod and already in use",
					Blocking: p.Key(), Alone: len(f.exclusiveClaims) == 1,
				}
			}
		}
	}
	return nil
}

// isVolumeConflict reports whether two volumes refer to the same disk and at least one is writable.
// An AWS EBS disk conflicts even when read-only.
// Source: isVolumeConflict of kube-scheduler's plugin volumerestrictions.
func isVolumeConflict(a, b *v1.Volume) bool {
	switch {
	case a.GCEPersistentDisk != nil && b.GCEPersistentDisk != nil:
		x, y := a.GCEPersistentDisk, b.GCEPersistentDisk
		return x.PDName == y.PDName && (!x.ReadOnly || !y.ReadOnly)
	case a.AWSElasticBlockStore != nil && b.AWSElasticBlockStore != nil:
		return a.AWSElasticBlockStore.VolumeID == b.AWSElasticBlockStore.VolumeID
	case a.ISCSI != nil && b.ISCSI != nil:
		return a.ISCSI.IQN == b.ISCSI.IQN && (!a.ISCSI.ReadOnly || !b.ISCSI.ReadOnly)
	case a.RBD != nil && b.RBD != nil:
		x, y := a.RBD, b.RBD
		return x.RBDPool == y.RBDPool && x.RBDImage == y.RBDImage && (!x.ReadOnly || !y.ReadOnly) &&
			slices.ContainsFunc(x.CephMonitors, func(m string) bool { return slices.Contains(y.CephMonitors, m) })
	default:
		return false
	}
}

// countMonitors returns the number of Ceph monitors of an RBD volume. Comparing two volumes
// compares every pair of monitors.
func countMonitors(disk *v1.Volume) int {
	if disk.RBD == nil {
		return 0
	}
	return len(disk.RBD.CephMonitors)
}
