package filter

import "github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"

// resourceQuota rejects every node if the Pod or virtual machine being placed would exceed a quota.
type resourceQuota struct{ reason *Reason }

func (f *resourceQuota) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.reason = OverQuota(c)
	needsFilter := f.reason != nil
	return needsFilter
}

func (f *resourceQuota) Filter(*cluster.NodeInfo) *Reason { return f.reason }

// OverQuota returns a reason for the first quota limit that the request would exceed, or nil.
// Reason.Short has the exceeded amount. It is empty if the quota instead rejects the Pod because a container does not
// specify a limited resource.
// Source: CheckRequest of k8s.io/apiserver/pkg/admission/plugin/resourcequota, v0.37.2.
func OverQuota(c *cluster.Cycle) *Reason {
	requested := c.QuotaUsageOf(c.Pod)
	alreadyCharged := c.OwnUsage(c.Pod)

	for _, q := range c.QuotasOf(c.Pod) {
		for _, limit := range q.Hard {
			if container := c.Pod.UnstatedFor(limit.Name); container != "" {
				return &Reason{
					Stage:  StageQuota,
					Term:   q.String(),
					Rule:   "quota " + q.Name + ": container " + container + " must specify " + limit.Name,
					Remedy: "set " + limit.Name + " on every container, or add a LimitRange with a default",
				}
			}

			amount := Amount{Resource: limit.Name, Need: requested[limit.Name], Have: limit.Amount}
			// Subtract what others use, unless the cycle treats all resources as free. A Pod that is already
			// scheduled is part of q.Used, and must not count against itself.
			if !c.Idle {
				amount.Have -= q.Used[limit.Name] - alreadyCharged[limit.Name]
			}
			if amount.Need > 0 && amount.Need > amount.Have { // a limit applies only to resources that the Pod uses
				return &Reason{
					Stage:  StageQuota,
					Term:   q.String(),
					Short:  []Amount{amount},
					Rule:   "quota " + q.Name + ": " + amount.String(),
					Remedy: amount.Short() + " short in quota " + q.Name,
				}
			}
		}
	}
	return nil
}
