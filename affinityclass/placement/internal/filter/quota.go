package filter

import "github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"

// resourceQuota rejects every node if the Pod or virtual machine being placed would exceed a quota.
type resourceQuota struct{ reason *Reason }

func (f *resourceQuota) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.reason = OverQuota(c)
	return f.reason != nil
}

func (f *resourceQuota) Filter(*cluster.NodeInfo) *Reason { return f.reason }

// OverQuota returns a reason for the first quota limit that the request would exceed, or nil.
// The reason has no Short if the quota rejects the Pod for not stating its resources.
func OverQuota(c *cluster.Cycle) *Reason {
	takes, own := c.QuotaUsageOf(c.Pod), c.OwnUsage(c.Pod)
	for _, q := range c.QuotasOf(c.Pod) {
		for _, limit := range q.Hard {
			if container := c.Pod.UnstatedFor(limit.Name); container != "" {
				return &Reason{
					Stage: StageQuota, Term: q.String(),
					Rule: "quota " + q.Name + ": container " + container + " must specify " + limit.Name, Mend: "set " + limit.Name + " on every container, or add a LimitRange with a default",
				}
			}
			short := Amount{limit.Name, takes[limit.Name], limit.Amount}
			if !c.Idle {
				short.Have -= q.Used[limit.Name] - own[limit.Name]
			}
			if short.Need > 0 && short.Need > short.Have { // a limit applies only to resources that the Pod uses
				return &Reason{
					Stage: StageQuota, Term: q.String(), Short: []Amount{short},
					Rule: "quota " + q.Name + ": " + short.String(), Mend: short.Short() + " short in quota " + q.Name,
				}
			}
		}
	}
	return nil
}
