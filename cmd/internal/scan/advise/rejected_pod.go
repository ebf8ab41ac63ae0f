package advise

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// describeRejectedPod describes a fact whose Cause is a rejection by a quota or another built-in admission plugin.
func describeRejectedPod(f *diagnose.Fact) Advice {
	c := f.Cause
	if c.Kind == restart.CauseAdmission {
		problem := "the API server would reject a new Pod (" + c.Term + ")"
		if c.MissingPriorityClass != "" {
			return newAdvice(problem, CreatePriorityClass(c.MissingPriorityClass))
		}
		return newAdvice(problem, FixForStage(placement.StageAdmission))
	}

	problem := "a ResourceQuota would reject a new Pod (" + c.Detail + ")"
	if omitsResource := c.Term == ""; omitsResource { // no quota is large enough for that
		return newAdvice(problem, correct(f.Restart.Failure.Reason.Fix()))
	}
	if len(c.Rivals) > 0 {
		const format = "a ResourceQuota has no room both for it and for %s, which also restarts (%s); the order decides which of them cannot create a Pod"
		problem = fmt.Sprintf(format, describeObjects(c.Rivals), c.Detail)
	}
	return newAdvice(problem, fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: "raise the quota"})
}

// CreatePriorityClass returns the fix for a Pod whose PriorityClass does not exist.
func CreatePriorityClass(name string) fix.Fix {
	return fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: "create PriorityClass " + name + ", or correct the priorityClassName of the Pod"}
}
