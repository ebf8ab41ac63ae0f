package advise

import (
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Cause identifies why a finding holds, without what is particular to one object, such as its name or its requests.
// Reports group findings by it, so that a rewording never changes a group.
type Cause struct {
	Reason  review.Reason     // of a verdict or a finding; empty if NoNode is set
	NoNode  restart.CauseKind // why a Pod finds no node
	Classes string            // the names of the classes that are involved
	Term    string            // what else distinguishes the cause, such as a taint or a label
}

// FromScheduler is the Quotes of an Advice that repeats the scheduler's message.
var FromScheduler = Cause{Reason: "FailedScheduling"}

// Key returns the Cause. An Advice without one has the same cause only as another with the same Problem.
func (a Advice) Key() Cause {
	if a.Cause == (Cause{}) {
		return Cause{Term: a.Problem}
	}
	return a.Cause
}

// Covers reports whether the Problem has the cause of another Advice, or quotes it.
func (a Advice) Covers(other Advice) bool { return a.Key() == other.Key() || a.Quotes == other.Key() }

// About returns the Advice for a report that must name its subject, such as "Deployment shop/web: ". The cause stays the same.
func (a Advice) About(subject string) Advice {
	a.Cause, a.Problem = a.Key(), subject+a.Problem
	return a
}

// withFixes returns the Advice with other fixes.
func (a Advice) withFixes(fixes ...fix.Fix) Advice {
	a.Fixes = fixes
	return a
}

// causeOfNoNode returns the Cause of a Pod that finds no node.
func causeOfNoNode(c *restart.Cause) Cause {
	cause := Cause{NoNode: c.Kind, Classes: strings.Join(c.Classes, ","), Term: c.Term}
	if c.Kind == restart.CauseOther { // it has no Term, so only this distinguishes two host ports
		cause.Term = c.Detail
	}
	return cause
}

// causeOfVerdict returns the Cause of a violation. It is zero if the verdict has no details.
func causeOfVerdict(v *review.Verdict) Cause {
	if len(v.Violations) == 0 || len(v.Fixes) == 0 {
		return Cause{}
	}
	first := v.Violations[0]
	term := fmt.Sprint(first.Class, first.Field, first.Key, first.Want, first.Got, v.Fixes[0].Kind)
	if !v.Reason.LeavesClass() { // for example, an invalid value has neither a class nor a label
		term = first.Message
	}
	return Cause{Reason: v.Reason, Classes: strings.Join(v.Facts.Classes, ","), Term: term}
}

// causeOfFinding returns the Cause of a finding whose Problem names an object or counts something. It is zero for others.
func causeOfFinding(f *diagnose.Finding) Cause {
	cause := Cause{Reason: f.Reason, Classes: f.Group.Class, Term: fmt.Sprint(f.Kind)}
	switch f.Kind {
	case diagnose.OnReservedNode:
		cause.Classes = f.Class.Name()
	case diagnose.Preempts, diagnose.PreemptsForNow, diagnose.Displaces, diagnose.MayDisplace, diagnose.Skewed, diagnose.SingleDomain,
		diagnose.AwaitsVolume, diagnose.CreateFailedEarlier, diagnose.JobDenied, diagnose.TemplateOutdated, diagnose.NamespaceExcluded,
		diagnose.NamespaceUngoverned, diagnose.ReleaseUngoverned, diagnose.ClassChanging:
	default:
		return Cause{}
	}
	return cause
}
