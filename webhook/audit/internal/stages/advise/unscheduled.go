package advise

import (
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/restart"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
)

// DescribeStale describes a fact of the kind Stale or StaleOutside.
func DescribeStale(f *diagnose.Fact) string {
	const start = "a Pending Pod keeps the constraints that it was created with, so it can be scheduled "
	if f.Class != nil {
		return start + "on the nodes reserved for class " + f.Class.Name()
	}
	return start + "outside " + f.Limit.String()
}

// adviseOnStale offers no fix if the policy leaves a replacement no node. Another finding then has the fix for that.
func (a *adviser) adviseOnStale(f *diagnose.Finding) Advice {
	if removal := describeRemoval(f.Item); removal != "" {
		return newAdvice(DescribeStale(f.Fact)+"; "+removal, fixbuilder.KeepInjection)
	}

	var pods []*admit.Item
	for _, fact := range f.Facts {
		failure := a.Restarts.Of(fact.Item).Failure
		if a.IsStranded(fact.Item) || failure != nil && failure.Blame == restart.BlamePolicy && !failure.LacksOnlyRoom {
			return newAdvice(DescribeStale(f.Fact))
		}
		pods = append(pods, fact.Item)
	}
	return newAdvice(DescribeStale(f.Fact), a.replacePending(targetOf(a.Cluster, f.Item), pods))
}
