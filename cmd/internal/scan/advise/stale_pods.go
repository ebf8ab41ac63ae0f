package advise

import (
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// This file advises on a stale Pod: a Pending Pod that was created under an earlier policy. Admission does not see it
// again, so the scheduler can still place it on reserved nodes, or outside its classes.

// DescribeStale says where the stale Pod of a fact can be scheduled.
func DescribeStale(f *diagnose.Fact) string {
	const start = "a Pending Pod keeps the constraints that it was created with, so it can be scheduled "
	if f.Class != nil {
		return start + "on the nodes reserved for class " + f.Class.Name()
	}
	return start + "outside " + f.Limit.String()
}

// adviseOnStale offers no fix if the policy leaves a replacement no node. Another finding then has the fix for that.
func (a *adviser) adviseOnStale(f *diagnose.Finding) Advice {
	// If another webhook has removed the injection, a replacement would lose it too.
	if removal := describeRemoval(f.Item); removal != "" {
		return newAdvice(DescribeStale(f.Fact)+"; "+removal, fixbuilder.KeepInjection)
	}

	var pods []*admit.Item
	for _, fact := range f.Facts {
		failure := a.Restarts.Of(fact.Item).Failure
		policyLeavesNoNode := failure != nil && failure.Blame == restart.BlamePolicy && !failure.LacksOnlyRoom
		hasVolumeOutsideClass := a.IsStranded(fact.Item)
		if policyLeavesNoNode || hasVolumeOutsideClass {
			return newAdvice(DescribeStale(f.Fact))
		}
		pods = append(pods, fact.Item)
	}
	return newAdvice(DescribeStale(f.Fact), a.replacePending(targetOf(a.Cluster, f.Item), pods))
}
