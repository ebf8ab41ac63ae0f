package audit

import (
	"cmp"
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Shown is the maximum number of names that a message lists before it is truncated.
const Shown = 8

// Sentence describes the change. It ends with the message of the new verdict, or of the old one if
// the new verdict has none.
func (c *ImpactChange) Sentence() string {
	if why := cmp.Or(c.After.Message, c.Before.Message); why != "" {
		return c.headline() + ": " + why
	}
	return c.headline()
}

func (c *ImpactChange) headline() string {
	text := c.Before.text() + " -> " + c.After.text()
	if c.Creator != "" {
		text += " if " + c.Creator + " creates it"
	}
	if len(c.Unless) > 0 {
		text += " unless " + bounded.JoinTruncated(c.Unless, Shown, len(c.Unless)) + " creates it"
	}
	return text
}

func (s *Stand) text() string {
	text := string(s.Verdict)
	if s.Reason != "" {
		text += " (" + string(s.Reason) + ")"
	}
	if s.Outside {
		text += ", outside its class"
	}
	return text
}

// Lacks describes how many Pods the workload is missing.
func (w *Workload) Lacks() string {
	if w.Missing == 0 {
		return "cannot create Pods"
	}
	return fmt.Sprintf("is missing %d Pods", w.Missing)
}

// Sentence describes the Pod's problem.
func (f *Finding) Sentence() string {
	switch {
	case f.Reason == review.Exempt:
		return "an AffinityExemption allows it outside its class or tenant fence"
	case f.Verdict == review.Unknown && f.Outside:
		return "its node is outside every class that its tenant allows; verdict unknown: " + f.Message
	case f.Verdict == review.Unknown:
		return "verdict unknown: " + f.Message
	case f.Message != "":
		return f.Message
	default:
		return "its constraints satisfy the class, but its node is outside the class: move the Pod or label the node"
	}
}
