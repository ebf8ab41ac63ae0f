package filter

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// volumeRestrictions implements kube-scheduler's VolumeRestrictions filter. It rejects
// ReadWriteOncePod claims that are in use anywhere, and inline disks that another Pod on the node
// has mounted.
// Source: satisfyReadWriteOncePod and satisfyVolumeConflicts of its plugin volumerestrictions, v1.37.2.
type volumeRestrictions struct {
	*cluster.Cycle
	exclusiveClaims []string     // names of ReadWriteOncePod claims
	disks           []*v1.Volume // inline disks
	claimInUse      *Reason      // if set, applies to every node
}

func (f *volumeRestrictions) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.Cycle = c
	for i := range c.Pod.Volumes {
		v := &c.Pod.Volumes[i]
		if v.Disk != nil {
			f.disks = append(f.disks, v.Disk)
			continue
		}
		// An ephemeral claim belongs to one Pod, so it is not checked.
		claim := c.Claim(v)
		if claim != nil && !v.Ephemeral && slices.Contains(claim.Spec.AccessModes, v1.ReadWriteOncePod) {
			f.exclusiveClaims = append(f.exclusiveClaims, claim.Name)
		}
	}

	if len(f.exclusiveClaims) > 0 {
		f.claimInUse = f.findClaimInUse()
	}
	return len(f.exclusiveClaims)+len(f.disks) > 0
}

// findClaimInUse returns a reason if a Pod on any node uses one of the request's ReadWriteOncePod claims.
// It chooses among such Pods by name, because the order of slots depends on how the snapshot was filled.
func (f *volumeRestrictions) findClaimInUse() *Reason {
	var first *Reason
	// Slots holds all nodes, including missing ones that still have Pods. An unused slot is nil.
	for _, n := range f.Slots {
		if n == nil || !f.Spend(1) {
			continue
		}
		conflict := f.findConflict(n, nil) // no disks, because they conflict only on the same node
		if conflict == nil {
			continue
		}
		if first == nil || conflict.Blocking.Name < first.Blocking.Name {
			first = conflict
		}
	}
	return first
}

func (f *volumeRestrictions) Filter(n *cluster.NodeInfo) *Reason {
	if f.claimInUse != nil {
		return f.claimInUse
	}
	// This checks the claims again, because a Pod may have been added to the node since PreFilter.
	return f.findConflict(n, f.disks)
}

// findConflict returns a reason if a Pod on the node uses one of the request's ReadWriteOncePod
// claims or conflicts with one of the disks.
func (f *volumeRestrictions) findConflict(n *cluster.NodeInfo, disks []*v1.Volume) *Reason {
	namespace := f.Pod.Object.Namespace
	for _, p := range f.Mounts(n) {
		if !f.Spend(len(p.Extra.Volumes) * (len(disks) + len(f.exclusiveClaims))) {
			return nil // the work limit is exceeded, so the caller discards the result
		}

		for i := range p.Extra.Volumes {
			mounted := &p.Extra.Volumes[i]
			if mounted.Disk != nil {
				if !f.MayRevealTermsOf(p) {
					continue // the caller has excluded p's namespace, so that a preview reveals nothing about it
				}
				for _, disk := range disks {
					const comparisonsPerStep = 16
					withinLimit := f.Spend(countMonitors(disk) * countMonitors(mounted.Disk) / comparisonsPerStep)
					if withinLimit && isVolumeConflict(disk, mounted.Disk) {
						return &Reason{Rule: "volume " + disk.Name + " is already mounted by a Pod on the node", Blocking: p.Key()}
					}
				}
				continue
			}

			claim := mounted.Claim(p.Name)
			if !mounted.Ephemeral && p.Group.In.Name == namespace && slices.Contains(f.exclusiveClaims, claim) {
				return &Reason{
					Rule:     "claim " + namespace + "/" + claim + " is ReadWriteOncePod and already in use",
					Blocking: p.Key(),
					Alone:    len(f.exclusiveClaims) == 1, // with more claims, p may not be the only obstacle
				}
			}
		}
	}
	return nil
}

// isVolumeConflict reports whether two volumes refer to the same disk and at least one is writable.
// An AWS EBS disk conflicts even when read-only.
// Source: isVolumeConflict of kube-scheduler's plugin volumerestrictions, v1.37.2.
func isVolumeConflict(a, b *v1.Volume) bool {
	var sameDisk, bothReadOnly bool
	switch {
	case a.GCEPersistentDisk != nil && b.GCEPersistentDisk != nil:
		sameDisk = a.GCEPersistentDisk.PDName == b.GCEPersistentDisk.PDName
		bothReadOnly = a.GCEPersistentDisk.ReadOnly && b.GCEPersistentDisk.ReadOnly

	case a.AWSElasticBlockStore != nil && b.AWSElasticBlockStore != nil:
		sameDisk = a.AWSElasticBlockStore.VolumeID == b.AWSElasticBlockStore.VolumeID

	case a.ISCSI != nil && b.ISCSI != nil:
		sameDisk = a.ISCSI.IQN == b.ISCSI.IQN
		bothReadOnly = a.ISCSI.ReadOnly && b.ISCSI.ReadOnly

	case a.RBD != nil && b.RBD != nil:
		sameDisk = isSameRBDImage(a.RBD, b.RBD)
		bothReadOnly = a.RBD.ReadOnly && b.RBD.ReadOnly
	}
	return sameDisk && !bothReadOnly
}

// isSameRBDImage reports whether two volumes name the same image in the same Ceph cluster, which is the
// case if they share a monitor.
func isSameRBDImage(a, b *v1.RBDVolumeSource) bool {
	if a.RBDPool != b.RBDPool || a.RBDImage != b.RBDImage {
		return false
	}
	return slices.ContainsFunc(a.CephMonitors, func(monitor string) bool { return slices.Contains(b.CephMonitors, monitor) })
}

// countMonitors returns the number of Ceph monitors of an RBD volume. Comparing two volumes
// compares every pair of monitors.
func countMonitors(disk *v1.Volume) int {
	if disk.RBD == nil {
		return 0
	}
	return len(disk.RBD.CephMonitors)
}
