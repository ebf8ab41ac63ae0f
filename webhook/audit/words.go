package audit

import (
	"cmp"
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Shown is how many are named of those of which the same is said.
const Shown = 8

// Sentence is the change with the words of the worse of the two verdicts.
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

// Lacks says how many Pods are missing.
func (w *Workload) Lacks() string {
	if w.Missing == 0 {
		return "cannot create Pods"
	}
	return fmt.Sprintf("is missing %d Pods", w.Missing)
}

// Sentence says what is wrong.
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
