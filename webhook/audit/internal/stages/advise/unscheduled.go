package advise

import (
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// DescribeStale describes the nodes that an unscheduled Pod can reach but may not use, or returns "".
func DescribeStale(nodes diagnose.ForbiddenNodes) string {
	const start = "a Pending Pod keeps the constraints that it was created with, so it can be scheduled "
	switch {
	case nodes.ReservedFor != nil:
		return start + "on the nodes reserved for class " + nodes.ReservedFor.Name()
	case nodes.Outside != nil:
		return start + "outside " + nodes.Outside.String()
	}
	return ""
}

// OfStale returns the advice for a problem that DescribeStale has described. The fix has no command, because a Pod that
// is recreated before the change gets the old constraints again.
func OfStale(problem string) Advice {
	return newAdvice(problem, fix.Fix{Kind: fix.Recreate, Actor: fix.User,
		Text: "delete the Pending Pods; if a controller recreates them, do that right after the change"})
}
