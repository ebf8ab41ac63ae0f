package score

import "github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"

// This file scores nodes by whether they hold the devices that are already allocated to the
// workload being placed.

// deviceHint prefers nodes that own the devices allocated to the request's claims. It ignores pools
// that do not belong to exactly one node.
type deviceHint struct{ owners map[string]bool }

func (s *deviceHint) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	s.owners = map[string]bool{}
	for _, ref := range c.Pod.Claims {
		claim := c.Storage.DeviceClaim(ref.NamespacedName)
		if claim == nil || claim.Status.Allocation == nil {
			continue
		}
		for _, device := range claim.Status.Allocation.Devices.Results {
			if owner := c.Storage.PoolOwner(device.Driver, device.Pool); owner != "" {
				s.owners[owner] = true
			}
		}
	}
	return len(s.owners) > 0
}

func (s *deviceHint) Score(n *cluster.NodeInfo) int64 {
	if s.owners[n.Name] {
		return deviceHintBonus
	}
	return 0
}
