package advise

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// quoteAutoscaler quotes g.Event. It escapes the message, because anyone who can create Events can write it.
func quoteAutoscaler(g diagnose.Growth) string {
	name, message := "cluster-autoscaler", g.Event.Message
	switch g.Event.Reason {
	case inventory.KarpenterNominated:
		name = "Karpenter"
	case inventory.KarpenterRefused:
		name, message = "Karpenter", closestCauses(message, g)
	}
	return fmt.Sprintf("%s reports %q", name, bounded.Shorten(message, 512))
}

// closestCauses shortens a refusal of Karpenter, which has a cause for every NodePool, to the causes of the pools that
// come closest. Unknown wording is kept, and no result depends on it.
func closestCauses(message string, g diagnose.Growth) string {
	var closest, labels, taints, otherLimits []string
	for cause := range strings.SplitSeq(strings.TrimPrefix(message, "Failed to schedule pod, "), "; ") {
		startsWith := func(prefix string) bool { return strings.HasPrefix(cause, prefix) }
		_, pool, namesPool := strings.Cut(strings.TrimSuffix(cause, ")"), "(NodePool=")
		switch {
		case namesPool && !slices.Contains(g.Pools, pool):
			otherLimits = append(otherLimits, cause)
		case startsWith("did not tolerate "):
			taints = append(taints, cause)
		case startsWith("incompatible requirements, "), startsWith("key "), startsWith("label "):
			labels = append(labels, cause)
		default:
			closest = append(closest, cause)
		}
	}

	if g.PoolsUnread && len(closest) == 0 {
		closest = slices.Concat(otherLimits, labels, taints)
	}
	for _, causes := range [][]string{closest, labels, taints} {
		if len(causes) > 0 {
			return strings.Join(slices.Compact(causes), "; ")
		}
	}
	return strings.Join(otherLimits, "; ")
}
