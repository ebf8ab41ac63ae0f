package filter

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// volumeRestrictions is VolumeRestrictions: a claim that one Pod alone may use, wherever
// the other is, and disks that two Pods of a node may not mount.
type volumeRestrictions struct {
	*cluster.Cycle
	alone []string // claims of ReadWriteOncePod
	disks []*v1.Volume
	used  *Reason // of every node
}

func (f *volumeRestrictions) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.Cycle = c
	for i := range c.Pod.Volumes {
		v := &c.Pod.Volumes[i]
		if v.Disk != nil {
			f.disks = append(f.disks, v.Disk)
		} else if claim := c.Claim(v); claim != nil && !v.Ephemeral && slices.Contains(claim.Spec.AccessModes, v1.ReadWriteOncePod) {
			f.alone = append(f.alone, claim.Name)
		}
	}
	for i := 0; len(f.alone) > 0 && i < len(c.Slots); i++ {
		if n := c.Slots[i]; n != nil && c.Spend(1) {
			if user := f.user(n, nil); user != nil && (f.used == nil || user.Blocking.Name < f.used.Blocking.Name) { // slots come as nodes did
				f.used = user
			}
		}
	}
	return len(f.alone)+len(f.disks) > 0
}

func (f *volumeRestrictions) Filter(n *cluster.NodeInfo) *Reason {
	if f.used != nil {
		return f.used
	}
	return f.user(n, f.disks) // one may have been added since
}

// user is who on a node has a claim that the Pod wants for itself, or a disk beside which one of
// some cannot be mounted; nil for nobody.
func (f *volumeRestrictions) user(n *cluster.NodeInfo, disks []*v1.Volume) *Reason {
	for _, p := range f.Mounts(n) {
		if !f.Spend(len(p.Extra.Volumes) * (len(disks) + len(f.alone))) {
			return nil
		}
		for i := range p.Extra.Volumes {
			v := &p.Extra.Volumes[i]
			if v.Disk != nil {
				for _, disk := range disks {
					if f.Hears(p) && f.Spend(monitors(disk)*monitors(v.Disk)/16) && excludes(disk, v.Disk) {
						return &Reason{Rule: "volume " + disk.Name + " is a disk that a Pod there has mounted", Blocking: p.Key()}
					}
				}
			} else if name := v.Claim(p.Name); !v.Ephemeral && p.Group.In.Name == f.Pod.Object.Namespace && slices.Contains(f.alone, name) {
				return &Reason{
					Rule:     "claim " + f.Pod.Object.Namespace + "/" + name + " is for one Pod alone (ReadWriteOncePod), and in use",
					Blocking: p.Key(), Alone: len(f.alone) == 1,
				}
			}
		}
	}
	return nil
}

// excludes says whether a disk cannot be mounted beside another: it is the same, and not
// both only read it. Of AWS no disk is mounted twice.
// Source: isVolumeConflict of kube-scheduler's plugin volumerestrictions.
func excludes(a, b *v1.Volume) bool {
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

// monitors is how many a disk of Ceph names: each is compared with each of another.
func monitors(disk *v1.Volume) int {
	if disk.RBD == nil {
		return 0
	}
	return len(disk.RBD.CephMonitors)
}
